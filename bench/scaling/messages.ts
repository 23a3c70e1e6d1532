/** What the process is started with. */
export interface ScalingSettings {
  /** The built checkout that is measured. */
  readonly root: string;
}

/** What one shape came to. */
export interface ScalingFigure {
  readonly point: string;
  readonly figure: string;
  readonly unit: string;
  readonly value: number;
}

/** The sizes of the pages in which long answers and restores travel. They are no options: only tests use other ones. */
export interface PageLimits {
  /** The most locks in one page of a list, so that heartbeats and other answers do not wait long behind it. */
  readonly listRows: number;
  /** The sessions in a full page. Nodes and clients must agree on it, because a shorter page is the last. */
  readonly sessions: number;
  /** The most events in an ordinary page, so that it does not delay other messages or block the event loop. */
  readonly events: number;
  /**
   * The size of a page of a backup as it is sent, approximately. Heartbeats wait behind a page. If they wait too long, the
   * client moves to another node, and has to begin its backup anew.
   */
  readonly backupBytes: number;
  /** The most facts in one part of a restore, so that its log entry does not delay others. */
  readonly restoreFacts: number;
}

export const defaultPageLimits: PageLimits = {
  listRows: 1_000,
  // This many fit into one message, also with the longest labels.
  sessions: 5_000,
  events: 256,
  backupBytes: 256 * 1024,
  restoreFacts: 1_000,
};

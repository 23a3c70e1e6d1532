// The operator's copy of the manifests, in which the manual's commands run.
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';

/** A temporary folder with a manifest and volume.yaml. They differ from the shipped files only as the manual says. */
export class WorkingCopy {
  directory = mkdtempSync(join(tmpdir(), 'holdfast-manifests-'));
  #manifest;

  /** `images` maps the shipped names of images to those of the caller. */
  constructor(manifest, images) {
    this.#manifest = join(this.directory, manifest.path);
    const copy = (path, change) => {
      const shipped = readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8');
      const text = change(shipped).replaceAll(/(?<=^ +image: )\S+$/gm, (name) => images[name] ?? name);
      mkdirSync(dirname(join(this.directory, path)), { recursive: true });
      writeFileSync(join(this.directory, path), text);
    };
    copy(manifest.path, (text) => text.replace(/^ +minDomains: 3\n/m, ''));
    copy('deploy/kubernetes/volume.yaml', manifest.adapt);
  }

  /** Sets variables that the manifest lists. */
  set(variables) {
    let text = readFileSync(this.#manifest, 'utf8');
    for (const [name, value] of Object.entries(variables)) {
      const place = new RegExp(`(?<=\\{ name: ${name}, value: ")[^"]*`);
      if (!place.test(text)) throw new Error(`the manifest does not list ${name}`);
      text = text.replace(place, value);
    }
    writeFileSync(this.#manifest, text);
  }

  remove() {
    rmSync(this.directory, { recursive: true, force: true });
  }
}

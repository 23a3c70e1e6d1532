// The operator's copy of the manifests, in which the manual's commands run.
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';

/** A temporary folder with a manifest and volume.yaml. They differ from the shipped files only as the manual says. */
export class WorkingCopy {
  directory = mkdtempSync(join(tmpdir(), 'holdfast-manifests-'));
  #manifest;
  #images;

  /** `images` maps the shipped names of images to those of the caller. */
  constructor(manifest, images) {
    this.#manifest = join(this.directory, manifest.path);
    this.#images = images;
    this.add(manifest.path, (text) => text.replace(/^ +minDomains: 3\n/m, ''));
    this.add('deploy/kubernetes/volume.yaml', manifest.adapt);
  }

  /** Copies a shipped file. */
  add(path, change = (text) => text) {
    const shipped = readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8');
    const text = change(shipped).replaceAll(/(?<=^ +image: )\S+$/gm, (name) => this.#images[name] ?? name);
    mkdirSync(dirname(join(this.directory, path)), { recursive: true });
    writeFileSync(join(this.directory, path), text);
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

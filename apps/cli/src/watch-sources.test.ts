import { EventEmitter, once } from "node:events";
import { mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { watchSources } from "./watch-sources.ts";

test("every save is seen, by rename or in place, also in new folders", { timeout: 20_000 }, async () => {
  // A hidden folder above the application hides nothing in it.
  const folder = mkdtempSync(join(tmpdir(), ".redoubt-watch-"));
  const stop = new AbortController();
  onTestFinished(() => {
    stop.abort();
    rmSync(folder, { recursive: true });
  });
  const file = join(folder, "execution.ts");
  writeFileSync(file, "");
  const events = new EventEmitter();
  let changes = 0;
  await watchSources({
    folder,
    data: join(folder, "data"),
    onChange: () => events.emit("change", ++changes),
    onError: (error) => events.emit("error", error),
    signal: stop.signal,
  });
  const likeSed = (): void => {
    writeFileSync(join(folder, "sedA1b2C3"), `sed ${changes}`);
    renameSync(join(folder, "sedA1b2C3"), file);
  };
  const likeVim = (): void => {
    renameSync(file, `${file}~`);
    writeFileSync(file, `vim ${changes}`);
    rmSync(`${file}~`);
  };
  const inPlace = (): void => writeFileSync(file, `in place ${changes}`);
  const inNewFolder = (): void => {
    mkdirSync(join(folder, "lib"), { recursive: true });
    writeFileSync(join(folder, "lib", "prices.ts"), `${changes}`);
  };
  for (const save of [likeSed, likeSed, inPlace, likeVim, likeVim, inPlace, inNewFolder, inNewFolder]) {
    const before = changes;
    save();
    await once(events, "change");
    expect(changes).toBe(before + 1);
  }
});

/** Non-negative safe integers as LEB128. */
import type { ByteReader, ByteWriter } from "@redoubt/shared";

export function writeVarint(writer: ByteWriter, value: number): void {
  let rest = value;
  for (; rest >= 128; rest = Math.floor(rest / 128)) writer.u8(128 + (rest % 128));
  writer.u8(rest);
}

export function readVarint(reader: ByteReader): number {
  for (let value = 0, scale = 1; ; scale *= 128) {
    const byte = reader.u8();
    value += (byte & 127) * scale;
    if (byte < 128) return value;
  }
}

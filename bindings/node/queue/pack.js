'use strict';
// Puts the arguments of many jobs into one, since ElastiCache Serverless refuses a request with more than 3,999. The format is
// MessagePack, of which Redis reads only the old form: libraries write a Buffer as a type that it does not know.

const ARRAY_32 = 0xdd;
const STRING_32 = 0xdb;
const HEAD_BYTES = 5;

/** As a client would send it. @param {unknown} word */
const sendable = (word) => (Buffer.isBuffer(word) ? word : String(word ?? ''));

/** A script gets these as tables of strings from `cmsgpack.unpack`. @param {unknown[][]} lists */
function pack(lists) {
  let size = HEAD_BYTES * (1 + lists.length);
  for (const list of lists)
    for (const word of list) size += HEAD_BYTES + Buffer.byteLength(sendable(word));
  const packed = Buffer.allocUnsafe(size);
  let at = 0;
  /** @param {number} type @param {number} length */
  const head = (type, length) => {
    packed[at] = type;
    at = packed.writeUInt32BE(length, at + 1);
  };
  head(ARRAY_32, lists.length);
  for (const list of lists) {
    head(ARRAY_32, list.length);
    for (const word of list) {
      const [it, start] = [sendable(word), at + HEAD_BYTES];
      const bytes = typeof it === 'string' ? packed.write(it, start) : it.length;
      if (typeof it !== 'string') packed.set(it, start);
      head(STRING_32, bytes);
      at += bytes;
    }
  }
  return packed;
}

module.exports = { pack };

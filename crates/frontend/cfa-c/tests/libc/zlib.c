// SPDX-License-Identifier: Apache-2.0
// The checksums of zlib, and what its functions do without an open stream. What they do with one is
// compared in cli/tests/it/zlib.rs.
#include "observe.h"
#include <zlib.h>

static const unsigned char text[] = "123456789\377\200";
static const unsigned long sums[] = {0, 1, 0xfff0fff0, 0x12345678};

static void cases(void) {
  z_stream closed = {0};
  CASE EACH(i, sums) for (int count = 0; count < sizeof text; count++) {
    see(CALL(crc32, sums[i], text, count));
    see(CALL(adler32, sums[i], text, count));
  }
  CASE see(CALL(zlibVersion) != 0), see(CALL(get_crc_table) != 0);
  CASE see(CALL(crc32, 7, 0, 3)), see(CALL(adler32, 7, 0, 3));
  CASE see(CALL(inflateInit_, &closed, "0.9", sizeof closed)), see(CALL(inflateInit_, &closed, 0, sizeof closed));
  CASE see(CALL(inflateInit2_, &closed, 15, ZLIB_VERSION, 8)), see(CALL(inflateInit2_, 0, 15, ZLIB_VERSION, sizeof closed));
  CASE see(CALL(deflateInit_, &closed, 6, "2", sizeof closed)), see(CALL(deflateInit_, 0, 6, ZLIB_VERSION, sizeof closed));
  CASE see(CALL(deflateInit2_, 0, 6, Z_DEFLATED, 15, 8, 0, ZLIB_VERSION, sizeof closed));
  CASE see(CALL(inflate, &closed, 0)), see(CALL(inflate, 0, 0)), see(CALL(deflate, &closed, 0));
  CASE see(CALL(inflateReset, &closed)), see(CALL(inflateReset2, &closed, 15)), see(CALL(deflateReset, &closed));
  CASE see(CALL(inflateValidate, &closed, 1)), see(CALL(deflateBound, &closed, 100));
  CASE see(CALL(inflateSetDictionary, &closed, text, 1)), see(CALL(deflateSetDictionary, &closed, text, 1));
  CASE see(CALL(deflateParams, &closed, 1, 0)), see(CALL(deflatePending, &closed, 0, 0)), see(CALL(deflatePrime, &closed, 1, 0));
  CASE see(CALL(inflateBackInit_, &closed, 15, 0, ZLIB_VERSION, sizeof closed));
  CASE see(CALL(inflateBack, &closed, 0, 0, 0, 0)), see(CALL(inflateBackEnd, &closed));
  CASE see(CALL(inflateGetHeader, &closed, 0)), see(CALL(deflateSetHeader, &closed, 0));
  CASE see(CALL(inflateEnd, &closed)), see(CALL(deflateEnd, &closed)), see(CALL(inflateEnd, 0));
}

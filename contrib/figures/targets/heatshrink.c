// SPDX-License-Identifier: Apache-2.0
/* Decompresses a stream, 32 bytes of output at a time. */
#include "heatshrink_decoder.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
  heatshrink_decoder decoder;
  uint8_t out[32];
  size_t taken, made;
  heatshrink_decoder_reset(&decoder);
  for (size_t at = 0; at < size; at += taken) {
    if (heatshrink_decoder_sink(&decoder, (uint8_t *)data + at, size - at, &taken) != HSDR_SINK_OK) return 0;
    while (heatshrink_decoder_poll(&decoder, out, sizeof out, &made) == HSDR_POLL_MORE) {}
  }
  heatshrink_decoder_finish(&decoder);
  return 0;
}

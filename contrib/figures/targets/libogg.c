// SPDX-License-Identifier: Apache-2.0
/* Splits the input into pages and packets, and reads some bits of each packet. */
#include <stdint.h>
#include <string.h>

#include <ogg/ogg.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
  ogg_sync_state sync;
  ogg_stream_state stream;
  ogg_page page;
  ogg_packet packet;
  oggpack_buffer bits;
  if (size > 1 << 20 || ogg_stream_init(&stream, 0)) return 0;
  ogg_sync_init(&sync);
  char *buffer = ogg_sync_buffer(&sync, (long)size);
  if (buffer) {
    memcpy(buffer, data, size);
    ogg_sync_wrote(&sync, (long)size);
    while (ogg_sync_pageout(&sync, &page) == 1) {
      if (ogg_stream_pagein(&stream, &page)) break;
      while (ogg_stream_packetout(&stream, &packet) == 1) {
        oggpack_readinit(&bits, packet.packet, (int)packet.bytes);
        oggpack_read(&bits, 7);
        oggpack_read(&bits, 16);
      }
    }
  }
  ogg_stream_clear(&stream);
  ogg_sync_clear(&sync);
  return 0;
}

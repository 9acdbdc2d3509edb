#include <stdio.h>
#include <stdlib.h>
#include <zlib.h>

static unsigned char packed[] = {120, 156, 203, 207, 75, 85, 40, 41, 207, 87, 200, 135, 210, 37, 25, 69, 169, 169, 0, 85, 76, 7, 209};
static int blocks;

static void *take(void *opaque, unsigned count, unsigned size) { return blocks++, calloc(count, size); }
static void give(void *opaque, void *block) { blocks--, free(block); }

int main(void) {
  char text[8];
  z_stream stream = {.next_in = packed, .avail_in = sizeof packed, .zalloc = take, .zfree = give};
  int status = inflateInit(&stream);
  while (status == Z_OK) {
    stream.next_out = (unsigned char *)text;
    stream.avail_out = sizeof text;
    status = inflate(&stream, Z_NO_FLUSH);
    printf("%d %.*s\n", status, (int)(sizeof text - stream.avail_out), text);
  }
  printf("%lu %lu %u %d\n", stream.total_in, stream.total_out, stream.avail_in, blocks);
  printf("%lx\n", stream.adler);

  inflateReset(&stream);
  stream.next_in = packed + 1;
  stream.avail_in = 6;
  printf("%d\n", inflate(&stream, Z_NO_FLUSH));
  status = inflateEnd(&stream);
  printf("%d %d %d\n", status, inflateEnd(&stream), blocks);
  printf("%lx %lx %lx\n", crc32(5, packed, sizeof packed), adler32(1, packed, 9), adler32(0, NULL, 0));
}

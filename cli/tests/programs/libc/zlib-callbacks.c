// expect: TRUE
// `inflateBack` passes parts of the window to the callback for output.
#include <zlib.h>
static unsigned char packed[64], window[1 << 15], last;

static unsigned supply(void *context, unsigned char **bytes) {
  *bytes = packed;
  return sizeof packed;
}

static int consume(void *context, unsigned char *bytes, unsigned count) {
  if (count) last = bytes[count - 1];
  return 0;
}

int main(void) {
  z_stream stream = {0};
  if (zlibVersion()[0] != '1' || inflateBackInit(&stream, 15, window) != Z_OK) return 1;
  inflateBack(&stream, supply, 0, consume, 0);
  return inflateBackEnd(&stream);
}

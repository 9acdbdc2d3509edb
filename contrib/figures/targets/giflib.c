// SPDX-License-Identifier: Apache-2.0
/* Reads a whole GIF image from memory. */
#include <stdint.h>
#include <string.h>

#include "gif_lib.h"

struct input {
  const uint8_t *next;
  size_t left;
};

static int take(GifFileType *gif, GifByteType *to, int wanted) {
  struct input *input = gif->UserData;
  size_t count = (size_t)wanted < input->left ? (size_t)wanted : input->left;
  memcpy(to, input->next, count);
  input->next += count;
  input->left -= count;
  return (int)count;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
  struct input input = {data, size};
  int error;
  GifFileType *gif = DGifOpen(&input, take, &error);
  if (!gif) return 0;
  DGifSlurp(gif);
  DGifCloseFile(gif, &error);
  return 0;
}

// SPDX-License-Identifier: Apache-2.0
/* Reads the header and the first row of a PNG image from memory. zlib stays outside, as in the library's own build. */
#include <setjmp.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "png.h"

struct input {
  const uint8_t *next;
  size_t left;
};

static void take(png_structp png, png_bytep to, size_t count) {
  struct input *input = png_get_io_ptr(png);
  if (count > input->left) png_error(png, "end of input");
  memcpy(to, input->next, count);
  input->next += count;
  input->left -= count;
}

static void fail(png_structp png, png_const_charp message) { png_longjmp(png, 1); }
static void ignore(png_structp png, png_const_charp message) {}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
  struct input input = {data, size};
  png_bytep volatile row = NULL;
  png_structp png = png_create_read_struct(PNG_LIBPNG_VER_STRING, NULL, fail, ignore);
  if (!png) return 0;
  png_infop info = png_create_info_struct(png);
  if (info) {
    if (!setjmp(png_jmpbuf(png))) {
      png_set_read_fn(png, &input, take);
      png_set_crc_action(png, PNG_CRC_QUIET_USE, PNG_CRC_QUIET_USE);
      png_set_user_limits(png, 1024, 1024);
      png_read_info(png, info);
      png_read_update_info(png, info);
      row = malloc(png_get_rowbytes(png, info));
      if (row) png_read_row(png, row, NULL);
    }
  }
  free(row);
  png_destroy_read_struct(&png, &info, NULL);
  return 0;
}

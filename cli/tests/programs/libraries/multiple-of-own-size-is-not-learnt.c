// expect: UNKNOWN
// output: must `dst` of `widen` have 2 * dst_size bytes
// output: must `data` of `sum` have 2 * data_len bytes
#include <stddef.h>
void widen(char *dst, size_t dst_size) {
  for (size_t i = 0; i < dst_size; i++) dst[2 * i] = dst[2 * i + 1] = '-';
}
unsigned sum(const unsigned char *data, size_t data_len) {
  unsigned total = 0;
  for (size_t i = 0; i < data_len; i++) total += data[2 * i] | data[2 * i + 1] << 8;
  return total;
}

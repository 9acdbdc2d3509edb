// expect: FALSE
// ASan under libFuzzer reports the over-read of data.
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/time.h>
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
  char token[32];
  struct timeval now; gettimeofday(&now, NULL);
  if (size < 1 || data[0] > sizeof token) return 0;
  memcpy(token, data + 1, data[0]);
  return 0;
}

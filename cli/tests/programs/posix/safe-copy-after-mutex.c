// expect: TRUE
// One thread, both lengths are tested; libFuzzer with ASan and UBSan finds nothing.
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <pthread.h>
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
  char token[32];
  static pthread_mutex_t m = PTHREAD_MUTEX_INITIALIZER; pthread_mutex_lock(&m); pthread_mutex_unlock(&m);
  if (size < 1 || data[0] > sizeof token) return 0;
  if (data[0] > size - 1) return 0;
  memcpy(token, data + 1, data[0]);
  return 0;
}

// expect: TRUE
// run: --64
// The accesses stay in the array, and the lanes of a product wrap around.
#include <emmintrin.h>

char bytes[20] = {-1, -1, -1, -1, -1, -1};

int main(void) {
  __m128i block = _mm_loadu_si128((__m128i *)(bytes + 4));
  _mm_storeu_si128((__m128i *)(bytes + 1), _mm_mullo_epi16(block, block));
}

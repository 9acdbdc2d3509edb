// expect: FALSE
// run: --64 --steplimit 40M
// output: out-of-bounds-read
// The search for a colon reads past the array if the first block has none.
#include <emmintrin.h>
#include <stdio.h>

int main(void) {
  char line[24] = "";
  if (!fgets(line, sizeof line, stdin) || !__builtin_cpu_supports("sse2")) return 0;
  for (int at = 0; at < 24; at += 16) {
    __m128i block = _mm_loadu_si128((__m128i *)(line + at));
    if (_mm_movemask_epi8(_mm_cmpeq_epi8(block, _mm_set1_epi8(':')))) return 1;
  }
}

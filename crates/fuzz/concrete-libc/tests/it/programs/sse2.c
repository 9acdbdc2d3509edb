// Applies the intrinsics of SSE2 to extreme and pseudo-random operands.
#include <emmintrin.h>
#include <stdio.h>
#include <string.h>

static void show(const char *text, const void *value, size_t size) {
  unsigned long words[2] = {0};
  memcpy(words, value, size);
  printf("%s %016lx %016lx\n", text, words[1], words[0]);
}

#define SHOW(call) { __auto_type result = _mm_##call; show(#call, &result, sizeof result); }
#define STORE(call) { _mm_##call; show(#call, buffer, 16); show("", buffer + 16, 16); }
#define INTEGERS(name) SHOW(name(a, b))
#define SHIFT(kind, lanes) SHOW(kind##i_##lanes(a, count)) SHOW(kind##_##lanes(a, _mm_cvtsi32_si128(count)))
#define FLOATS(name) SHOW(name##_ps(f, g)) SHOW(name##_ss(f, g)) SHOW(name##_pd(x, y)) SHOW(name##_sd(x, y))
#define ORDER(name) SHOW(comi##name##_ss(f, g)) SHOW(ucomi##name##_sd(x, y))
#define PACKED(name) SHOW(name##_ps(f, g)) SHOW(name##_pd(x, y))

static _Alignas(16) char buffer[32];

static void integers(__m128i a, __m128i b, int count) {
  INTEGERS(add_epi8) INTEGERS(add_epi16) INTEGERS(add_epi32) INTEGERS(add_epi64) INTEGERS(sub_epi8)
  INTEGERS(sub_epi16) INTEGERS(sub_epi32) INTEGERS(sub_epi64) INTEGERS(unpacklo_epi8) INTEGERS(unpacklo_epi16)
  INTEGERS(unpacklo_epi32) INTEGERS(unpacklo_epi64) INTEGERS(unpackhi_epi8) INTEGERS(unpackhi_epi16)
  INTEGERS(unpackhi_epi32) INTEGERS(unpackhi_epi64) INTEGERS(adds_epi8) INTEGERS(adds_epi16) INTEGERS(adds_epu8)
  INTEGERS(adds_epu16) INTEGERS(subs_epi8) INTEGERS(subs_epi16) INTEGERS(subs_epu8) INTEGERS(subs_epu16)
  INTEGERS(cmpeq_epi8) INTEGERS(cmpeq_epi16) INTEGERS(cmpeq_epi32) INTEGERS(cmpgt_epi8) INTEGERS(cmpgt_epi16)
  INTEGERS(cmpgt_epi32) INTEGERS(cmplt_epi8) INTEGERS(cmplt_epi16) INTEGERS(cmplt_epi32) INTEGERS(min_epi16)
  INTEGERS(min_epu8) INTEGERS(max_epi16) INTEGERS(max_epu8) INTEGERS(and_si128) INTEGERS(andnot_si128)
  INTEGERS(or_si128) INTEGERS(xor_si128) INTEGERS(avg_epu8) INTEGERS(avg_epu16) INTEGERS(madd_epi16)
  INTEGERS(mulhi_epi16) INTEGERS(mulhi_epu16) INTEGERS(mullo_epi16) INTEGERS(mul_epu32) INTEGERS(sad_epu8)
  INTEGERS(packs_epi16) INTEGERS(packs_epi32) INTEGERS(packus_epi16)
  SHIFT(sll, epi16) SHIFT(sll, epi32) SHIFT(sll, epi64) SHIFT(sra, epi16) SHIFT(sra, epi32)
  SHIFT(srl, epi16) SHIFT(srl, epi32) SHIFT(srl, epi64)
  SHOW(slli_si128(a, 3)) SHOW(srli_si128(a, 9)) SHOW(srli_si128(a, 17)) SHOW(move_epi64(a)) SHOW(movemask_epi8(a))
  SHOW(shuffle_epi32(a, 0x4b)) SHOW(shufflelo_epi16(a, 0x1e)) SHOW(shufflehi_epi16(a, 0xb1))
  SHOW(extract_epi16(a, 5)) SHOW(insert_epi16(a, count, 6)) SHOW(cvtsi128_si32(a)) SHOW(cvtsi128_si64(a))
  SHOW(cvtepi32_ps(a)) SHOW(cvtepi32_pd(a)) SHOW(set1_epi8(count)) SHOW(set_epi32(1, 2, 3, count))
  SHOW(mul_su32(_mm_movepi64_pi64(a), _mm_set_pi32(1, count))) SHOW(add_si64(_mm_movepi64_pi64(a), _mm_set1_pi8(9)))
  _mm_empty();
  STORE(storeu_si128((__m128i *)(buffer + 3), a)) STORE(storel_epi64((__m128i *)(buffer + 1), b))
  STORE(maskmoveu_si128(a, b, buffer + 5)) STORE(stream_si128((__m128i *)buffer, b))
  STORE(stream_si32((int *)buffer, count)) STORE(storeu_si32(buffer + 1, a))
  SHOW(loadu_si128((__m128i *)(buffer + 7))) SHOW(loadl_epi64((__m128i *)(buffer + 9))) SHOW(loadu_si32(buffer + 1))
  _mm_sfence();
  _mm_pause();
}

static void floats(__m128 f, __m128 g, __m128d x, __m128d y, int count) {
  FLOATS(add) FLOATS(sub) FLOATS(mul) FLOATS(div) FLOATS(min) FLOATS(max) FLOATS(cmpeq) FLOATS(cmplt) FLOATS(cmple)
  FLOATS(cmpgt) FLOATS(cmpge) FLOATS(cmpneq) FLOATS(cmpnlt) FLOATS(cmpnge) FLOATS(cmpord) FLOATS(cmpunord)
  PACKED(and) PACKED(andnot) PACKED(or) PACKED(xor) PACKED(unpacklo) PACKED(unpackhi)
  ORDER(eq) ORDER(lt) ORDER(le) ORDER(gt) ORDER(ge) ORDER(neq)
  SHOW(sqrt_ps(f)) SHOW(sqrt_ss(f)) SHOW(sqrt_pd(x)) SHOW(sqrt_sd(x, y)) SHOW(movemask_ps(f)) SHOW(movemask_pd(x))
  SHOW(shuffle_ps(f, g, 0x9c)) SHOW(shuffle_pd(x, y, 1)) SHOW(movehl_ps(f, g)) SHOW(movelh_ps(f, g))
  SHOW(move_ss(f, g)) SHOW(move_sd(x, y)) SHOW(cvtps_pd(f)) SHOW(cvtpd_ps(x)) SHOW(cvtsd_ss(f, x)) SHOW(cvtss_sd(x, f))
  SHOW(cvtps_epi32(f)) SHOW(cvttps_epi32(f)) SHOW(cvtpd_epi32(x)) SHOW(cvttpd_epi32(x)) SHOW(cvtss_si32(f))
  SHOW(cvttsd_si32(x)) SHOW(cvtsd_si64(x)) SHOW(cvtsi32_sd(x, count)) SHOW(cvtsi64_ss(f, count))
  STORE(storeu_pd((double *)buffer + 1, x)) STORE(storeh_pi((__m64 *)buffer, f)) STORE(storer_ps((float *)buffer, g))
  STORE(storeh_pd((double *)buffer, y)) STORE(stream_pd((double *)buffer, x)) STORE(stream_ps((float *)buffer, f))
  SHOW(loadh_pd(x, (double *)buffer)) SHOW(loadl_pi(f, (__m64 *)buffer)) SHOW(loadu_ps((float *)buffer + 1))
}

static unsigned next(void) {
  static unsigned long state = 1;
  state = state * 6364136223846793005 + 1442695040888963407;
  return state >> 33;
}

int main(void) {
  static const unsigned short extremes[] = {0, 1, 0x7f, 0x80, 0xff, 0x7fff, 0x8000, 0xffff};
  static const double reals[] = {0, -0.0, 0.1, 2.5, -3.5, 3e9, -1e30, __builtin_inf()};
  static const int counts[] = {0, 1, 7, 15, 16, 31, 32, 63, 64, 200};
  for (int round = 0; round < 30; round++) {
    union { unsigned short lanes[16]; __m128i vectors[2]; } words;
    union { float lanes[8]; __m128 vectors[2]; } singles;
    union { double lanes[4]; __m128d vectors[2]; } doubles;
    for (int i = 0; i < 16; i++) words.lanes[i] = next() % 3 ? extremes[next() % 8] : next();
    for (int i = 0; i < 8; i++) singles.lanes[i] = doubles.lanes[i / 2] = reals[next() % 8];
    if (round % 4 == 0) singles.lanes[1] = doubles.lanes[3] = __builtin_nan("");
    integers(words.vectors[0], words.vectors[1], counts[round % 10]);
    floats(singles.vectors[0], singles.vectors[1], doubles.vectors[0], doubles.vectors[1], next());
  }
}

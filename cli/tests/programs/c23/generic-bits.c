// expect: TRUE
// run: --64 -std=gnu23
// compilers: gcc-15 gcc-16 clang
static_assert(__builtin_popcountg(255u) == 8 && __builtin_stdc_bit_ceil(5u) == 8);

int main(void) {
  unsigned char byte = 0x2c, none = 0, all = 255;
  unsigned __int128 huge = (unsigned __int128)5 << 70;
  __VERIFIER_assert(__builtin_clzg(byte) == 2 && __builtin_ctzg(byte) == 2 && __builtin_clzg(none, -1) == -1);
  __VERIFIER_assert(__builtin_clzg(huge) == 55 && __builtin_ctzg(huge) == 70 && __builtin_popcountg(huge) == 2);
  __VERIFIER_assert(__builtin_clzg((unsigned _BitInt(12))1) == 11 && __builtin_stdc_trailing_zeros(none) == 8);
  __VERIFIER_assert(__builtin_stdc_leading_ones(all) == 8 && __builtin_stdc_trailing_ones(byte) == 0);
  __VERIFIER_assert(__builtin_stdc_first_leading_one(byte) == 3 && __builtin_stdc_first_leading_zero(all) == 0);
  __VERIFIER_assert(__builtin_stdc_first_trailing_one(byte) == 3 && __builtin_stdc_first_trailing_zero(byte) == 1);
  __VERIFIER_assert(__builtin_stdc_count_zeros(byte) == 5 && !__builtin_stdc_has_single_bit(byte));
  __VERIFIER_assert(__builtin_stdc_bit_width(byte) == 6 && __builtin_stdc_bit_floor(huge) >> 72 == 1);
  __VERIFIER_assert(__builtin_stdc_bit_ceil(none) == 1 && __builtin_stdc_bit_floor(none) == 0);
  __VERIFIER_assert(__builtin_stdc_rotate_left(byte, 12) == 0xc2 && __builtin_stdc_rotate_right(byte, 3) == 0x85);
  __VERIFIER_assert(__builtin_stdc_rotate_left(huge, 58) == 5 && __builtin_stdc_rotate_right(huge, 0) == huge);
  unsigned carry;
  __VERIFIER_assert(__builtin_addc(-1, 0, 1, &carry) == 0);
  __VERIFIER_assert(__builtin_subc(5, 2, carry, &carry) == 2);
  __VERIFIER_assert(carry == 0);
}

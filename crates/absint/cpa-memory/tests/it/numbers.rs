// SPDX-License-Identifier: Apache-2.0
//! Floating-point ranges, sums and counts that are proved, and their faulty twins that are not.

use algo_absint::{PRECISE, PRECISIONS, Precision, SHORT_LOOPS};

use crate::open_lines;

const DECLARATIONS: &str = "double __VERIFIER_nondet_double(void), fabs(double); \
    float __VERIFIER_nondet_float(void); char table[256]; ";

/// The pass that finds equations.
const PATHS: Precision = PRECISIONS[PRECISIONS.len() - 1];

/// Asserts that a pass proves `text` with `safe` in place of `@`, but with none of `faulty`.
fn check(precision: Precision, text: &str, safe: &str, faulty: &[&str]) {
    let open = |hole| open_lines(&format!("{DECLARATIONS}{}", text.replace('@', hole)), precision);
    assert_eq!(Vec::from_iter(open(safe)), Vec::<u32>::new(), "these lines are open");
    for hole in faulty {
        assert!(!open(hole).is_empty(), "the twin with `{hole}` is proved");
    }
}

#[test]
fn average_of_signed_samples_in_a_field() {
    let text = "struct filter { float level; } filters[2];
        short smooth(struct filter *filter, short sample) {
          filter->level = @;
          return filter->level / 2;
        }
        int main(void) { for (;;) smooth(&filters[nondet_int() & 1], nondet_int()); }";
    let faulty = ["filter->level + sample / 4.0f", "filter->level / sample"];
    check(PRECISE, text, "filter->level * 0.75f + sample / 4.0f", &faulty);
}

#[test]
fn clamp_lets_nan_through() {
    let text = "int main(void) {
          double x = __VERIFIER_nondet_double();
          if (@) return 0;
          if (x < -1) x = -1;
          if (x > 1) x = 1;
          return table[(int)(x * 127 + 128)];
        }";
    check(PRECISE, text, "x != x", &["0", "x == 1 / 0.0"]);
    check(PRECISE, text, "__builtin_isnan(x)", &["__builtin_isinf(x)"]);
}

#[test]
fn magnitude_bounds_both_signs() {
    let text = "int main(void) {
          float x = __VERIFIER_nondet_float();
          if (!(fabs(x) < 1)) return 0;
          float y = -x;
          return table[(int)(@)];
        }";
    // The greatest number below 128, plus 128, is rounded to 256.
    check(PRECISE, text, "y * 127 + 128", &["y * 128 + 128", "y * 127", "1 / y"]);
}

#[test]
fn negative_zero_keeps_its_bits() {
    let text = "int main(void) {
          union { float value; unsigned bits; } zero;
          zero.value = (nondet_int() % 2) * 0.0f;
          return table[zero.bits >> @];
        }";
    check(PRECISE, text, "24", &["23"]);
}

#[test]
fn phase_that_wraps_at_a_constant() {
    let text = "int main(void) {
          for (double phase = 0;;) {
            table[(int)(phase * 40)] = 1;
            phase += (nondet_int() & 7) / 8.0;
            if (phase >= @) phase = 0;
          }
        }";
    check(PRECISE, text, "6.28", &["6.51"]);
}

#[test]
fn sum_is_bounded_by_its_counter() {
    let text = "int main(void) {
          int sum = 0;
          for (int i = 0; i < 1000; i++) sum += @;
          for (int left = 1000; left > 0; left--) sum -= (short)nondet_int();
          return sum;
        }";
    let faulty = ["nondet_int() % 2147485", "-(nondet_int() & 0x3fffff)", "sum / 8 + 1"];
    check(PRECISE, text, "(short)nondet_int()", &faulty);
}

#[test]
fn sums_in_an_array_are_unrolled() {
    let text = "int main(void) {
          int sums[2] = {0, 0};
          for (int i = 0; i < @; i++) {
            int sample = nondet_int() & 15;
            sums[0] += sample, sums[1] += sample * sample;
          }
          return table[sums[0]] + table[sums[1] / 15];
        }";
    check(SHORT_LOOPS, text, "16", &["18", "1000"]);
}

#[test]
fn number_that_is_read_bit_by_bit() {
    let text = "int main(void) {
          unsigned value = 0, limit = 1u << (nondet_int() & 7);
          for (unsigned bit = 1; bit <= @; bit *= 2) if (nondet_int()) value += bit;
          return table[value];
        }";
    check(SHORT_LOOPS, text, "limit", &["2 * limit"]);
}

#[test]
fn loop_with_several_entries() {
    let text = "int main(void) {
          char row[@], *at = row;
          int rounds = 5, skipped = nondet_int() & 1;
          if (skipped) goto second;
          do {
            *at++ = 1;
          second:
            *at++ = 2;
          } while (--rounds);
          while (skipped--) *at++ = 0;
        }";
    check(SHORT_LOOPS, text, "10", &["9"]);
}

#[test]
fn groups_and_their_rest_within_chunks() {
    let text = "int main(void) {
          size_t left = nondet_int() & 0xffff;
          char *at = malloc(left);
          while (at && left > 0) {
            int part = left < 100 ? left : 100;
            for (int groups = part >> 2; groups > 0; groups--, at += 4) at[3] = 1;
            for (int rest = @; rest > 0; rest--) *at++ = 1;
            left -= part;
          }
        }";
    check(PATHS, text, "part & 3", &["part & 7"]);
}

/// A pass that analyses each function from the invariants of the fields.
const WITHOUT_INLINING: Precision = Precision { inlined: 0, ..PRECISE };

#[test]
fn index_of_a_ring_that_starts_as_zeros() {
    let text = "struct ring { char *slots; unsigned size, next; } ring;
        void open(struct ring *ring, char *slots, unsigned size) { ring->slots = slots, ring->size = size; }
        void put(struct ring *ring) { ring->slots[ring->next] = 1; @; }
        int main(void) {
          unsigned size = 1 + (nondet_int() & 0xffff);
          char *slots = malloc(size);
          if (!slots) return 1;
          open(&ring, slots, size);
          for (;;) put(&ring);
        }";
    let faulty = [
        "if (ring->next++ == ring->size) ring->next = 0",
        "if ((ring->next += 2) == ring->size) ring->next = 0",
        "if (++ring->next == ring->size) ring->next = ring->size = 0",
    ];
    check(WITHOUT_INLINING, text, "if (++ring->next == ring->size) ring->next = 0", &faulty);
    let masked = "ring->next = (ring->next + 1) & (ring->size - 1)";
    check(WITHOUT_INLINING, text, masked, &["ring->next = (ring->next + 1) & ring->size"]);
}

#[test]
fn positive_count_excludes_null_after_the_load() {
    let text = "struct text { char *bytes; size_t count; } text;
        void fill(struct text *text, size_t count) {
          char *bytes = calloc(count, 1);
          if (bytes) text->bytes = bytes, text->count = count;
        }
        int main(void) {
          while (nondet_int()) fill(&text, 1 + (nondet_int() & 63));
          char *bytes = text.bytes;
          size_t count = text.count;
          @;
          return count > 0 && bytes[0];
        }";
    check(WITHOUT_INLINING, text, "", &["count++", "fill(&text, 4), count = text.count"]);
}

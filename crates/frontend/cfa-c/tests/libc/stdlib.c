// SPDX-License-Identifier: Apache-2.0
#include "observe.h"
#include <stdlib.h>
#include <inttypes.h>
#include <malloc.h>

static const char *const numbers[] = {
    "", " \t-12x", "+7", "-", "0x", "0xg", "0X1f", "017", "089", "zZ", "2147483648", "-1",
    "9223372036854775807", "9223372036854775808", "-9223372036854775808", "-9223372036854775809",
    "18446744073709551615", "18446744073709551616", "-18446744073709551616"};
static const int bases[] = {0, 2, 8, 10, 16, 36, 1, 37, -1};
static const char *const reals[] = {"", "1.5x", "-0", "1e999", "inf"};
static const size_t sizes[] = {0, 1, 24, LONG_MAX, LONG_MAX + 1ul, ULONG_MAX};
static char *end;
static void *block;

#define PARSE(f) EACH(i, numbers) EACH(j, bases) end = 0, SEE(f, numbers[i], &end, bases[j]), see_offset(numbers[i], end)

static void see_block(void *result) { see(result != 0), block = result; }

static void cases(void) {
  CASE PARSE(strtol);
  CASE PARSE(strtoll);
  CASE PARSE(strtoul);
  CASE PARSE(strtoull);
  CASE PARSE(strtoimax);
  CASE PARSE(strtoumax);
  CASE EACH(i, numbers) SEE(atoi, numbers[i]);
  CASE EACH(i, numbers) SEE(atol, numbers[i]);
  CASE EACH(i, numbers) SEE(atoll, numbers[i]);
  CASE EACH(i, sizes) SEE_AS(see_truth, aligned_alloc, 16, sizes[i]);
  CASE EACH(i, sizes) SEE_AS(see_truth, memalign, 16, sizes[i]);
  CASE EACH(i, reals) SEE_AS(see_double, strtod, reals[i], &end), see_offset(reals[i], end);
  CASE EACH(i, reals) SEE_AS(see_float, strtof, reals[i], &end), see_offset(reals[i], end);
  CASE EACH(i, reals) SEE_AS(see_double, atof, reals[i]);
  CASE SEE(rand), CALL(srand, 7), SEE(rand), SEE(random);
  CASE CALL(srandom, 7), SEE(random);
  CASE EACH(i, sizes) SEE_AS(see_block, malloc, sizes[i]), CALL(free, block), see_errno();
  CASE EACH(i, sizes) EACH(j, sizes) SEE_AS(see_truth, calloc, sizes[i], sizes[j]);
  CASE see_bytes(CALL(calloc, 2, 3), 6);
  CASE EACH(i, sizes) SEE_AS(see_truth, realloc, 0, sizes[i]);
  CASE EACH(i, sizes) SEE_AS(see_truth, reallocarray, 0, 2, sizes[i]);
  CASE EACH(i, sizes) {
    char *old = malloc(2);
    *old = 7;
    SEE_AS(see_block, realloc, old, sizes[i]);
    if (sizes[i]) see_bytes(block ? block : old, 1);
  }
  CASE EACH(i, sizes) for (int a = 0; a < 16; a += 4) block = 0, SEE(posix_memalign, &block, a, sizes[i]), see(!block);
  CASE see_truth(alloca(3));
  CASE *CALL(__errno_location) = 5, see_errno();
}

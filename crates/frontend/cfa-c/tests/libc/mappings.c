// SPDX-License-Identifier: Apache-2.0
#include "observe.h"
#include <fcntl.h>
#include <sys/mman.h>

static char *start;
static int file;

#define MEMORY(length) NULL, length, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0
static void see_mapping(void *result) { see((start = result) == MAP_FAILED); }

static void cases(void) {
  CASE SEE_AS(see_mapping, mmap, MEMORY(0)), SEE_AS(see_mapping, mmap, MEMORY(1ul << 60)), SEE(munmap, start, 1);
  CASE SEE_AS(see_mapping, mmap, MEMORY(10)), see(start[0]), see(start[4095]++), see(start[4095]), SEE(munmap, start, 0), SEE(munmap, start, 10);
  CASE SEE_AS(see_mapping, mmap64, MEMORY(8192)), SEE(munmap, start + 4096, 4096), see(*start), SEE(munmap, NULL, 1);
  CASE SEE_AS(see_mapping, mmap, NULL, 1, PROT_READ, MAP_PRIVATE, -1, 0), SEE_AS(see_mapping, mmap, NULL, 1, PROT_READ, 0, 0, 0);
  CASE see((file = open("/etc/passwd", O_RDONLY)) < 0), SEE_AS(see_mapping, mmap, NULL, 1, PROT_READ, MAP_PRIVATE, file, 1);
  CASE see((file = open("/etc/passwd", O_RDONLY)) < 0), SEE_AS(see_mapping, mmap, NULL, 1, PROT_READ, MAP_PRIVATE, file, 0), *(volatile char *)start, SEE(munmap, start, 1);
}

// SPDX-License-Identifier: Apache-2.0
#include "observe.h"
#include <time.h>
#include <unistd.h>

static void cases(void) {
  time_t now;
  CASE SEE(time, &now), see(now), SEE(time, 0);
  CASE see(daylight), see(timezone), CALL(tzset), see(daylight), see(timezone);
  CASE see(optind), see(opterr), see(optopt), see(!optarg);
}

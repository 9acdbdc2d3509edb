// SPDX-License-Identifier: Apache-2.0
// Models of the clocks and the calendar of <time.h> and <sys/time.h>. The clocks and the time zone are
// inputs. The calendar is exact (POSIX.1-2024, XBD 4.19). Its formulas follow Hinnant, "chrono-Compatible
// Low-Level Date Algorithms": years start in March, and an era has 400 of them, or 146097 days. Eras are
// counted from 6000000 before the year 0, so that no number is negative.

int gettimeofday(struct timeval *now, void *zone) {
  if (now) {
    time_t seconds = __any_time();
    uint32_t microseconds = __VERIFIER_nondet_u32();
    now->tv_sec = seconds;
    now->tv_usec = microseconds < 1000000 ? microseconds : 999999;
    IF_USED(ANY_SLEEP poll select) __expect_time(seconds, now->tv_usec * 1000u, 1000);
  }
  if (zone) {
    ((int *)zone)[0] = __unspecified("result of 'gettimeofday' in the obsolete time zone");
    ((int *)zone)[1] = __unspecified("result of 'gettimeofday' in the obsolete time zone");
  }
  return 0;
}

// Linux always has the clocks from 0 to 7. Of those, 0 and 5 can be set and the others never go back,
// except that the CPU times 2 and 3 start again in a new process.
int clock_gettime(int clock, struct timespec *now) {
  static time_t latest_seconds[8];
  static uint32_t latest_nanoseconds[8];
  _Bool is_known = clock >= 0 && clock < 8;
  if ((!is_known || sizeof(time_t) < 8) && __status()) return -1;
  time_t seconds = __any_time();
  uint32_t nanoseconds = __VERIFIER_nondet_u32();
  if (nanoseconds > 999999999) nanoseconds = 999999999;
  if (!is_known) {
    __over_approximate("result of 'clock_gettime' for this clock");
  } else if ((clock == 2 || clock == 3) && __is_unusual()) {
    __over_approximate("whether a CPU time starts again");
  } else if (clock != 0 && clock != 5) {
    if (seconds < latest_seconds[clock]) seconds = latest_seconds[clock];
    if (seconds == latest_seconds[clock] && nanoseconds < latest_nanoseconds[clock]) nanoseconds = latest_nanoseconds[clock];
    latest_seconds[clock] = seconds;
    latest_nanoseconds[clock] = nanoseconds;
  }
  IF_USED(ANY_SLEEP poll select) if (clock != 2 && clock != 3) __expect_time(seconds, nanoseconds, 1);
  now->tv_sec = seconds;
  now->tv_nsec = nanoseconds;
  return 0;
}

// Whether the year of a time fits into `tm_year`.
_Bool __has_year(int64_t seconds) {
  if (seconds >= -67768040609740800 && seconds <= 67768036191676799) return 1;
  __set_errno(75); // EOVERFLOW
  return 0;
}

// Stores the date and the time of day, given a time that has a year. The remainders modulo 400 and 366
// change nothing, but make the ranges evident.
void __break_down(int64_t seconds, struct tm *date) {
  uint64_t elapsed = seconds + (6000000ll * 146097 + 719468) * 86400;
  uint64_t days = elapsed / 86400;
  uint32_t second = elapsed % 86400, day_of_era = days % 146097;
  uint32_t year_of_era = (day_of_era - day_of_era / 1460 + day_of_era / 36524 - day_of_era / 146096) / 365 % 400;
  uint32_t day = (day_of_era - (365 * year_of_era + year_of_era / 4 - year_of_era / 100)) % 366;
  uint32_t month = (5 * day + 2) / 153;
  _Bool is_leap = year_of_era % 4 == 0 && (year_of_era % 100 != 0 || year_of_era == 0);
  date->tm_sec = second % 60;
  date->tm_min = second / 60 % 60;
  date->tm_hour = second / 3600;
  date->tm_mday = (5 * day + 2) % 153 / 5 + 1;
  date->tm_mon = (month + 2) % 12;
  date->tm_year = ((int64_t)(days / 146097) - 6000000) * 400 + year_of_era + (month >= 10) - 1900;
  date->tm_wday = (day_of_era + 3) % 7;
  date->tm_yday = (month >= 10 ? day - 306 : day + 59 + is_leap) % 366;
}

// The inverse, for members of any value.
int64_t __seconds_of(const struct tm *date) {
  uint64_t months = (date->tm_year + 1900ll + 6000000ll * 400) * 12 + date->tm_mon - 2, years = months / 12;
  int64_t days = years * 365 + years / 4 - years / 100 + years / 400 + (153 * (months % 12) + 2) / 5;
  days += date->tm_mday - 1ll - (6000000ll * 146097 + 719468);
  return days * 86400 + date->tm_hour * 3600ll + date->tm_min * 60ll + date->tm_sec;
}

// What glibc has stored when it finds that the year does not fit.
struct tm *__abandon_date(struct tm *date) {
  __set_errno(75); // EOVERFLOW
  date->tm_sec = (unsigned)__unspecified("result of a failing conversion to 'struct tm'") % 60;
  date->tm_min = (unsigned)__unspecified("result of a failing conversion to 'struct tm'") % 60;
  date->tm_hour = (unsigned)__unspecified("result of a failing conversion to 'struct tm'") % 24;
  date->tm_wday = (unsigned)__unspecified("result of a failing conversion to 'struct tm'") % 7;
  return 0;
}

// The result of both `gmtime` and `localtime`.
struct tm *__shared_date(void) {
  static struct tm date;
  return &date;
}

// glibc reads the time zone even for UTC.
void __read_time_zone(void) {
  __clobber_errno();
  __clobber_global("daylight");
  __clobber_global("timezone");
  __clobber_global("tzname");
}

// The leap seconds that the time zone has counted up to a time, as those below `right/` do. There were none
// before 1972, and a counterexample has none.
int __leap_seconds(int64_t seconds) {
  if (seconds < 63072000 || !__is_unusual()) return 0;
  __over_approximate("whether the time zone counts leap seconds");
  return __VERIFIER_nondet_uchar();
}

// Stores the date in a time zone that may count them.
struct tm *__break_down_with_leaps(int64_t seconds, struct tm *date) {
  if (seconds < -(1ll << 62) || seconds > 1ll << 62) return __abandon_date(date);
  int leap_seconds = __leap_seconds(seconds);
  seconds -= leap_seconds;
  if (!__has_year(seconds)) return __abandon_date(date);
  __break_down(seconds, date);
  if (leap_seconds && __VERIFIER_nondet_bool()) date->tm_sec = 60;
  return date;
}

// glibc applies the leap seconds of the time zone even to UTC.
struct tm *gmtime_r(const time_t *when, struct tm *date) {
  int64_t seconds = *when;
  __read_time_zone();
  date->tm_isdst = 0;
  date->tm_gmtoff = 0;
  date->tm_zone = "GMT";
  return __break_down_with_leaps(seconds, date);
}

struct tm *gmtime(const time_t *when) { return gmtime_r(when, __shared_date()); }

time_t timegm(struct tm *date) {
  int64_t seconds = __seconds_of(date);
  seconds += __leap_seconds(seconds);
  time_t when = seconds;
  if (when != seconds) __set_errno(75); // EOVERFLOW
  if (when != seconds || !__has_year(seconds)) return -1;
  gmtime_r(&when, date);
  return when;
}

// An offset from UTC in seconds (RFC 9636, 3.2).
int32_t __any_offset(void) { return __VERIFIER_nondet_s32() % (26 * 3600); }

// Stores the members that describe the time zone. In a counterexample they are the same at all times.
void __store_time_zone(struct tm *date) {
  static char *name;
  static int32_t offset;
  static _Bool is_summer;
  IF_USED(setenv putenv unsetenv clearenv environ daylight timezone) __over_approximate("whether the program selects or inspects the time zone");
  _Bool changes = name && __is_unusual();
  if (changes) __over_approximate("whether the offset of the time zone changes");
  if (!name || changes) {
    offset = __any_offset();
    is_summer = __VERIFIER_nondet_bool();
    name = __any_string();
  }
  __read_time_zone();
  date->tm_isdst = is_summer;
  date->tm_gmtoff = offset;
  date->tm_zone = name;
}

struct tm *localtime_r(const time_t *when, struct tm *date) {
  int64_t seconds = *when;
  __store_time_zone(date);
  if (seconds < -(1ll << 62) || seconds > 1ll << 62) return __abandon_date(date);
  return __break_down_with_leaps(seconds + date->tm_gmtoff, date);
}

struct tm *localtime(const time_t *when) { return localtime_r(when, __shared_date()); }

// If `tm_isdst` contradicts the time zone, or the time is one that the zone skips, glibc takes the offset
// of another time or fails.
time_t mktime(struct tm *date) {
  struct tm result;
  __store_time_zone(&result);
  int64_t seconds = __seconds_of(date) - result.tm_gmtoff;
  if ((date->tm_isdst >= 0 && (date->tm_isdst > 0) != result.tm_isdst) || __is_unusual()) {
    __over_approximate("result of 'mktime' where the offset of the time zone changes");
    if (__status()) return -1;
    seconds += __any_offset();
  }
  time_t when = seconds;
  if (when != seconds) __set_errno(75); // EOVERFLOW
  if (when != seconds || !localtime_r(&when, &result)) return -1;
  *date = result;
  return when;
}

// Stores two digits, and the character after them.
void __store_digits(char *text, unsigned number, char next) {
  text[0] = '0' + number / 10 % 10;
  text[1] = '0' + number % 10;
  text[2] = next;
}

// Stores three letters of a list of names, and a blank. The bit 64, which every letter has, makes it
// evident that none ends the string.
void __store_name(char *text, const char *names, unsigned index) {
  text[0] = names[3 * index] | 64;
  text[1] = names[3 * index + 1] | 64;
  text[2] = names[3 * index + 2] | 64;
  text[3] = ' ';
}

// Gives "Thu Jan  1 00:00:00 1970\n". glibc's buffer has room for members of any value.
char *asctime(const struct tm *date) {
  static char text[114];
  if (!date) {
    __set_errno(22); // EINVAL
    return 0;
  }
  unsigned weekday = date->tm_wday, month = date->tm_mon, day = date->tm_mday;
  unsigned hour = date->tm_hour, minute = date->tm_min, second = date->tm_sec;
  int64_t year = date->tm_year + 1900ll;
  if (weekday > 6 || month > 11 || day > 99 || hour > 99 || minute > 99 || second > 99 || year < 1000 || year > 9999) {
    __over_approximate("result of 'asctime' for members outside their ranges");
    if (year > 0x7fffffff) {
      __set_errno(75); // EOVERFLOW
      return 0;
    }
    for (int i = 0; i < 67; i++) text[i] = __unspecified("result of 'asctime'");
    text[67] = 0;
    return text;
  }
  __store_name(text, "SunMonTueWedThuFriSat", weekday);
  __store_name(text + 4, "JanFebMarAprMayJunJulAugSepOctNovDec", month);
  __store_digits(text + 8, day, ' ');
  if (day < 10) text[8] = ' ';
  __store_digits(text + 11, hour, ':');
  __store_digits(text + 14, minute, ':');
  __store_digits(text + 17, second, ' ');
  __store_digits(text + 20, year / 100, '0');
  __store_digits(text + 22, year % 100, '\n');
  text[25] = 0;
  return text;
}

char *ctime(const time_t *when) {
  struct tm *date = localtime(when);
  return asctime(date);
}

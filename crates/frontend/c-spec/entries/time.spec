# SPDX-License-Identifier: Apache-2.0
# <time.h>, <sys/time.h>, <sys/times.h>, <sys/timeb.h> and <sys/timex.h>.

struct tm: tm_sec 0..60; tm_min 0..59; tm_hour 0..23; tm_mday 1..31; tm_mon 0..11; tm_wday 0..6;
    tm_yday 0..365; tm_zone static string
struct timespec: tv_nsec 0..999999999
struct timeval: tv_usec 0..999999

# Clocks
time(now): writes *now?
clock():
times(usage): writes *usage?
difftime(end, start): keeps errno
clock_gettime(clock, now): writes *now; returns -1..0
clock_getres(clock, resolution): writes *resolution?; returns -1..0
clock_settime(clock, now): reads *now; returns -1..0
clock_getcpuclockid(process, clock): writes *clock; returns 0..
timespec_get(now, base): writes *now if result != 0; returns 0 or base
timespec_getres(resolution, base): writes *resolution? if result != 0; returns 0 or base
gettimeofday(now, zone): writes *now?; writes zone?[8 bytes]; returns -1..0
settimeofday(now, zone): reads *now?; reads *zone?; returns -1..0
ftime(now): writes *now; returns -1..0
adjtime(change, remaining): reads *change?; writes *remaining? if 0; returns -1..0
adjtimex, ntp_adjtime(state): updates *state if 0; returns -1..; inspects modes of state;
    may inspect all of state if state->modes != 0
clock_adjtime(clock, state): updates *state if 0; returns -1..; inspects modes of state;
    may inspect all of state if state->modes != 0

# The remaining time is written only after an interruption.
nanosleep(duration, remaining): reads *duration; writes *remaining? if 0; returns -1..0;
    sleeps duration->tv_sec * 1000000000 + duration->tv_nsec
# A deadline is taken for a duration, which only excludes more counterexamples.
clock_nanosleep(clock, flags, duration, remaining): reads *duration; writes *remaining? if 0;
    returns 0..; sleeps duration->tv_sec * 1000000000 + duration->tv_nsec

# Calendars. In glibc, even the conversions to UTC initialise the time zone.
tzset(): sets tzname; sets timezone; sets daylight; invalidates tm
gmtime, localtime(time): reads *time; returns null or static object; sets tzname; sets timezone;
    sets daylight
gmtime_r, localtime_r(time, parts): reads *time; writes *parts; returns null or parts; sets tzname;
    sets timezone; sets daylight
mktime, timelocal(parts): updates *parts; sets tzname; sets timezone; sets daylight;
    inspects tm_sec, tm_min, tm_hour, tm_mday, tm_mon, tm_year, tm_isdst of parts
timegm(parts): updates *parts; sets tzname; sets timezone; sets daylight;
    inspects tm_sec, tm_min, tm_hour, tm_mday, tm_mon, tm_year of parts
dysize(year): returns 365..366; keeps errno
asctime(parts): reads *parts; returns null or static string;
    inspects tm_sec, tm_min, tm_hour, tm_mday, tm_mon, tm_year, tm_wday of parts
asctime_r(parts, text): reads *parts; writes string text[26]; returns null or text;
    inspects tm_sec, tm_min, tm_hour, tm_mday, tm_mon, tm_year, tm_wday of parts
ctime(time): reads *time; returns null or static string; sets tzname; sets timezone; sets daylight;
    invalidates tm
ctime_r(time, text): reads *time; writes string text[26]; returns null or text; sets tzname;
    sets timezone; sets daylight
# `%Z` prints the name of the zone.
strftime(text, size, format, parts): writes string text[size]? if result > 0; reads string format;
    reads *parts; may read string parts->tm_zone?; sets tzname; sets timezone; sets daylight;
    when size > 0 { returns 0..size - 1 }; otherwise { returns any };
    inspects conversions(format) of parts
strftime_l(text, size, format, parts, locale): writes string text[size]? if result > 0;
    reads string format; reads *parts; may read string parts->tm_zone?; uses handle locale_t locale;
    sets tzname; sets timezone; sets daylight;
    when size > 0 { returns 0..size - 1 }; otherwise { returns any };
    inspects conversions(format) of parts
# Only the members that the format names are set.
strptime(text, format, parts): reads string text; reads string format; updates *parts if 0;
    returns null or into text; sets tzname; sets timezone; sets daylight; may inspect all of parts
strptime_l(text, format, parts, locale): reads string text; reads string format;
    updates *parts if 0; uses handle locale_t locale; returns null or into text; sets tzname;
    sets timezone; sets daylight; may inspect all of parts
getdate(text): reads string text; returns null or static object; sets getdate_err; sets tzname;
    sets timezone; sets daylight
getdate_r(text, parts): reads string text; writes *parts if result == 0; returns 0..8; sets tzname;
    sets timezone; sets daylight

# Timers. SIGEV_THREAD is 2.
getitimer(which, value): writes *value; returns -1..0
setitimer(which, value, old): reads *value?; writes *old?; returns -1..0
timer_create(clock, event, timer): reads *event?; writes *timer; returns -1..0;
    when event != 0 && event->sigev_notify == 2 { keeps event->sival_ptr;
        calls concurrently event->_function(any) };
    when event != 0 { keeps event->sival_ptr }; inspects sigev_notify of event;
    inspects sigev_signo of event if event->sigev_notify == 0; glibc
timer_delete(timer): returns -1..0
timer_getoverrun(timer): returns -1..
timer_gettime(timer, value): writes *value; returns -1..0
timer_settime(timer, flags, value, old): reads *value; writes *old?; returns -1..0

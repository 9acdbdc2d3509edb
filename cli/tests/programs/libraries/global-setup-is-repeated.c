// expect: UNKNOWN
// run: --steplimit 500M
// output: protocol: first timer_create
// output: must `timer_create` be called only once?
static int periods[4], timers;
int timer_create(unsigned char period) { periods[timers++] = period; return timers; }
int timer_count(void) { return timers; }

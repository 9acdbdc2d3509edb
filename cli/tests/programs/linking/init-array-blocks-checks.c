// expect: UNKNOWN
// output: blocked [out-of-bounds-read]
static int pair[2], at;
static void early(void) { at = 5; }
__attribute__((section(".init_array"), used)) static void (*hook)(void) = early;
int main(void) { return pair[at]; }

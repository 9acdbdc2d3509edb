// expect: TRUE
// run: --64
void reach_error(void);
static void check(int holds) { if (!holds) reach_error(); }
_Alignas(32) char a = 1;
_Alignas(long) static char b = 2;
_Atomic(int) c = 3;
_Atomic(char *) d = &a;
__volatile__ e = 4;
struct { int __volatile__ : 3; _Alignas(8) unsigned x; } f;
unsigned _Alignas(8) g = 5;
_Alignas(16) struct { int x; } h;
int main(void) {
  check(a + b + c + *d + e + g == 16 && sizeof f == 16 && sizeof h == 4);
}

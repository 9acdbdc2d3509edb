// expect: TRUE
// run: --32
void reach_error(void);
static void check(int holds) { if (!holds) reach_error(); }
/* The values are those of gcc 12. */
#define LAYOUT(size, required, preferred, ...) { \
  typedef __typeof__(__VA_ARGS__) T; \
  struct wrapper { char c; T t; }; \
  check(sizeof(T) == size && _Alignof(T) == required && __alignof__(T) == preferred); \
  check(sizeof(struct wrapper) == size + required); }
struct c2 { char a[2]; };
struct c3 { char a[3]; };
struct c8 { char a[8]; };
struct c16 { char a[16]; };
struct c32 { char a[32]; };
typedef _Atomic long long al;
typedef _Atomic(struct c8) ac8;
enum { N = 8 };
struct { al member; } object;
int main(void) {
  LAYOUT(8, 8, 8, al);
  LAYOUT(16, 8, 8, al[2]);
  LAYOUT(8, 8, 8, al[1]);
  LAYOUT(16, 8, 8, _Atomic long long[2]);
  LAYOUT(8, 8, 8, _Atomic double);
  LAYOUT(12, 4, 4, _Atomic long double);
  LAYOUT(2, 2, 2, _Atomic struct c2);
  LAYOUT(3, 1, 1, _Atomic struct c3);
  LAYOUT(8, 8, 8, ac8);
  LAYOUT(16, 1, 1, ac8[2]);
  LAYOUT(16, 1, 1, _Atomic struct c8[2]);
  LAYOUT(16, 1, 1, _Atomic(struct c8)[2]);
  LAYOUT(16, 16, 16, _Atomic struct c16);
  LAYOUT(32, 1, 1, _Atomic struct c16[2]);
  LAYOUT(32, 1, 1, _Atomic struct c32);
  LAYOUT(8, 4, 8, struct{al x;});
  LAYOUT(16, 4, 8, struct{al x;}[2]);
  LAYOUT(8, 4, 8, struct{al x[1];});
  LAYOUT(16, 8, 8, struct{al x[2];});
  LAYOUT(16, 8, 8, struct{al x,y;});
  LAYOUT(8, 4, 8, struct{ac8 x;});
  LAYOUT(8, 8, 8, union{al x; char c[3];});
  LAYOUT(8, 4, 8, union{al x; int c;});
  LAYOUT(8, 4, 8, struct{_Atomic double x;});
  LAYOUT(8, 4, 4, struct{long long x;});
  LAYOUT(8, 8, 8, struct{_Alignas(8) long long x;});
  LAYOUT(4, 4, 4, struct{_Alignas(long long) char x;});
  LAYOUT(16, 16, 16, struct{_Atomic struct c16 x;});
  LAYOUT(9, 1, 1, struct __attribute__((packed)){char c;al x;});
  LAYOUT(17, 1, 1, struct{char c; ac8 x[2];});
  LAYOUT(8, 8, 8, struct{char c; al x[];});
  LAYOUT(8, 4, 4, struct{struct{al x;}y;});
  LAYOUT(8, 8, 8, struct {al x; char c[];});
  LAYOUT(8, 8, 8, union{al x; _Alignas(4) int c;});
  LAYOUT(8, 4, 8, union{_Atomic double x;});
  LAYOUT(32, 8, 8, al[2][2]);
  LAYOUT(8, 8, 8, long _Atomic long);
  LAYOUT(8, 8, 8, long long _Atomic);
  LAYOUT(4, 4, 4, _Atomic(long long *));
  LAYOUT(4, 4, 4, al *);
  LAYOUT(4, 4, 4, int *_Atomic);
  LAYOUT(8, 8, 8, _Atomic(struct{int a, b;}));
  LAYOUT(8, 8, 8, object.member);
  LAYOUT(8, 4, 8, object.member + 1);
  LAYOUT(16, 8, 8, struct{_Alignas(N) char x, y;});
  LAYOUT(4, 4, 4, struct{_Alignas(0) int x;});
  LAYOUT(16, 16, 16, struct{_Alignas(16) _Alignas(al) char x;});
  LAYOUT(8, 8, 8, struct{char _Alignas(2 * sizeof(long)) x;});
  LAYOUT(8, 8, 8, struct{struct{char c;} _Alignas(8) x; char y;});
  LAYOUT(2, 2, 2, struct{_Atomic struct{char a, b;};});
}

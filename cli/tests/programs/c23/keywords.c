// expect: TRUE
// run: --64 -std=gnu23
// compilers: gcc-15 gcc-16 clang
typedef typeof(nullptr) null_type;
struct point { int x; struct { short y; } inner; };
constexpr int N = 4;
constexpr double HALF = 0.5;
constexpr struct point ORIGIN = { 3, { .y = N + 1 } };
static_assert(N == 4 && ORIGIN.inner.y == 5);
int table[N][ORIGIN.x];
enum { TWICE = 2 * N };
static thread_local int counter;
alignas(16) char aligned[3];

static int first(...) {
  __builtin_va_list list;
  __builtin_c23_va_start(list);
  int value = __builtin_va_arg(list, int);
  __builtin_va_end(list);
  return value;
}

static int second(int, int b) { return b; }
static int none() { return 1; }

int main() {
  __VERIFIER_assert(sizeof true == 1 && _Generic(false, bool: 1, default: 0));
  __VERIFIER_assert(_Generic(nullptr, null_type: 1, void *: 2) == 1 && _Generic((void *)0, null_type: 1, void *: 2) == 2);
  int *pointer = nullptr;
  __VERIFIER_assert(!pointer && sizeof table == 48 && TWICE == 8 && HALF * 2 == 1 && counter == 0);
  constexpr auto LAST = N - 1;
  static int copy = LAST;
  switch (copy) {
  case LAST:
    int inside = 1;
    __VERIFIER_assert(inside && *&LAST == 3);
    break;
  default:
    __VERIFIER_assert(0);
  }
  auto wide = 1ULL << 40;
  {
    int N = 7;
    auto text = "abc";
    __VERIFIER_assert(N == 7 && sizeof text == sizeof(char *));
  }
  const auto half = 0.5f;
  for (auto i = wide; i < wide + 2; i++) __VERIFIER_assert(i >> 40 == 1 && sizeof half == 4);
  typeof_unqual(half) changing = {};
  changing += 1;
types:
  typedef int number;
again:
  typeof(number) length = first(3, 4);
  typeof(number *) address = &length;
  int zeros[*address] = {};
  __VERIFIER_assert(zeros[2] == 0 && second(1, 2) == 2 && none() && changing == 1 && alignof(typeof(wide)) >= 4);
  [[maybe_unused]] bool unused = 0b1'0 == 2;
  if (!unused) goto again;
  __VERIFIER_assert(u8'a' == 97 && _Generic(u8'a', unsigned char: 1, default: 0));
end:
}

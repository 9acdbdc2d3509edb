// expect: TRUE
// run: --64 -std=gnu23
// compilers: gcc-15 gcc-16 clang
typedef unsigned char byte;
enum small : byte { ONE = 1, SIZE = sizeof(ONE), LAST = 255 };
enum later : long long;
enum later *forward;
enum later : long long { MINUS = -1, ZERO };
typedef enum : unsigned short { BIG = 65535 } anonymous;
enum { WIDTH = 3 };
struct holder { enum small tag; enum small : WIDTH; enum : signed char { LOW = -2 } low; };

int main(void) {
  enum small value = LAST;
  value++;
  __VERIFIER_assert(value == 0 && SIZE == 1 && sizeof(enum small) == 1 && sizeof *forward == 8);
  __VERIFIER_assert(ZERO == 0 && _Generic(MINUS, long long: 1, default: 0) && sizeof(anonymous) == 2);
  __VERIFIER_assert(sizeof(struct holder) == 3 && _Generic(1, enum small: 0, int: 1));
}

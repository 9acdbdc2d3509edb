// expect: TRUE
// run: --64 -std=gnu23
// compilers: clang
__attribute__((overloadable)) static int kind(int x) { return 1; }
__attribute__((overloadable)) static int kind(float x) { return 2; }
__attribute__((overloadable)) static int kind(double);
__attribute__((overloadable)) static int kind(double x) { return x > 1 ? kind(x - 1) : 3; }
struct pair { short a, b; };

int main(void) {
  __VERIFIER_assert(kind((short)1) == 1 && kind(1.f) == 2 && kind(2.5) == 3);
  __VERIFIER_assert(__builtin_rotateleft8(0x81, 9) == 3 && __builtin_rotateright32(1, 1) == 0x80000000);
  __VERIFIER_assert(__builtin_bitreverse16(3) == 0xc000 && __builtin_bswapg((short)0x80) == -32768);
  int cells[4], expected = 1;
  _Atomic int count;
  int *_Atomic cursor = cells;
  _Atomic bool flag = false;
  _Atomic struct pair pair = (struct pair){ 1, 2 };
  __c11_atomic_init(&count, 5);
  __VERIFIER_assert(!__c11_atomic_compare_exchange_strong(&count, &expected, 7, 5, 5) && expected == 5);
  __VERIFIER_assert(__c11_atomic_fetch_sub(&count, 2, 5) == 5 && __c11_atomic_load(&count, 5) == 3);
  __VERIFIER_assert(__c11_atomic_fetch_add(&cursor, 2, 5) == cells && cursor == cells + 2);
  __VERIFIER_assert(!__c11_atomic_exchange(&flag, 1, 5) && flag && __c11_atomic_is_lock_free(sizeof count));
  struct pair old = __c11_atomic_exchange(&pair, (struct pair){ 3, 4 }, 5), new = pair;
  __VERIFIER_assert(old.b == 2 && new.a == 3);
  __VERIFIER_assert(!__c11_atomic_compare_exchange_strong(&pair, &old, old, 5, 5) && old.b == 4);
  __VERIFIER_assert(__c11_atomic_compare_exchange_strong(&pair, &old, ((struct pair){ 5 }), 5, 5));
  new = pair;
  __VERIFIER_assert(new.a == 5);
}

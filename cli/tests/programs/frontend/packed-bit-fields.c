// expect: TRUE
// run: --32
// run: --64
#include <assert.h>
struct __attribute__((packed)) a { unsigned x : 3; int y : 20; } a = {5, -7};
struct __attribute__((packed)) b { char c : 7; int x : 31; int : 0; char d; };
#pragma pack(2)
struct c { char c; int x : 30; };
int main(void) {
  struct a *p = &a;
  struct b b = {1, -2, 3};
  p->y *= 1000;
  assert(p->x == 5 && p->y == -7000 && --b.x == -3 && b.c == 1 && b.d == 3);
  assert(sizeof a == 3 && sizeof b == 9 && sizeof(struct c) == 6);
}

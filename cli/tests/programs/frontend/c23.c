// expect: TRUE
void assert(int);
struct [[gnu::packed, deprecated("]")]] s { char c; int x; };
static_assert(sizeof(int) == 4);
int main(void) {
  [[maybe_unused]] constexpr int limit = 0x1'00;
  typeof_unqual(limit) n = limit;
  bool null = !nullptr;
  switch (n) { case 2'56: n++; [[fallthrough]]; default: n++; }
  assert(n == 258 && null && sizeof(struct s) == 5);
}

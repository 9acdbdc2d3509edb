// expect: TRUE
// run: --64
void reach_error(void);
static void check(int holds) { if (!holds) reach_error(); }
struct comment { char c; int x __attribute__((/* wire format */ packed)); };
struct marker { char c; int x; } __attribute__(
# 3 "header.h"
  (packed));
struct inside {
  char c;
#pragma pack(2)
  int x;
};
#pragma pack(pop)
struct unmatched { char c; int x; };
int main(void) {
  check(sizeof(struct comment) == 5 && sizeof(struct marker) == 5);
  check(sizeof(struct inside) == 6 && sizeof(struct unmatched) == 6);
}

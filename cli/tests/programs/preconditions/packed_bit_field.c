// expect: TRUE
struct __attribute__((packed)) s { unsigned x : 24; };
int main(void) {
  struct s v, *p = &v;
  p->x = 1;
}

// expect: FALSE
// output: out-of-bounds
int main(void) {
  typedef struct node node;
  struct node { char bytes[4]; };
  node one;
  one.bytes[10] = 1;
}
struct node { char bytes[64]; };

// expect: UNKNOWN
// run: --undefined-functions error
// output: 'fill'
void fill(char *);
int main(void) {
  char a[4];
  fill(a);
}

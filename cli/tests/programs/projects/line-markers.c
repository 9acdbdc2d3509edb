// expect: FALSE
// output: parser.y:70:
#line 10 "parser.y"
int main(void) {
#line 70
  assert(0);
}

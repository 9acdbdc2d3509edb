// expect: ERROR
// run: --64
// output: duplicate.part.c:1:5: a second definition of 'x', first defined at duplicate.c:4:5
int x = 1;
int main(void) {
}

// expect: ERROR
// run: --64
// output: declare it 'extern' in all files but one
int x;
int main(void) {
}

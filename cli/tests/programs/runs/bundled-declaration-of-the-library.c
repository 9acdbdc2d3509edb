// expect: FALSE
// run: --stop-on-fail
// output: ./program -z
// Many projects bring their own header for functions of the library.
int getopt(int, char *const *, const char *);
long write(int, const void *, unsigned long);
int main(int argc, char **argv) {
  return getopt(argc, argv, "z") == 'z' && write(1, "z", 3) < 0;
}

// expect: FALSE
// run: --stop-on-fail
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
int main(int argc, char **argv) {
  char name[8] = "";
  int option, verbose = 0;
  while ((option = getopt(argc, argv, "vn:")) != -1) {
    if (option == 'v') verbose = 1;
    else if (option == 'n') strcpy(name, optarg);
    else return 2;
  }
  for (int i = optind; i < argc; i++) puts(argv[i]);
  return verbose;
}

// expect: FALSE
#include <string.h>
int main(int argc, char **argv) {
  char name[8];
  for (int i = 5; i < argc; i++)
    if (strcmp(argv[i - 1], "-o") == 0) strcpy(name, argv[i]);
}

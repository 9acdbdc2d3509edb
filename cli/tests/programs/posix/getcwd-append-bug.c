// expect: FALSE
#include <string.h>
#include <unistd.h>
int main(void) {
  char path[32];
  if (getcwd(path, sizeof path)) strcat(path, "/config");
}

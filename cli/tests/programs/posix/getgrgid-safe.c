// expect: TRUE
#include <grp.h>
#include <stdio.h>
#include <unistd.h>
int main(void) {
  for (int i = 0; i < 100; i++) {
    struct group *group = getgrgid(getgid() + i);
    if (!group) continue;
    puts(group->gr_name);
    if (group->gr_mem[0]) puts(group->gr_mem[0]);
  }
}

// expect: UNKNOWN
// run: --verbose
// output: blocked [out-of-bounds-write]
// no-output: unreachable [out-of-bounds-write]
#include <stdio.h>
int a[4]; static char buf[BUFSIZ];
int main(void){ setbuf(stdout,buf); buf[0]=0; printf("x%d",1); if(buf[0]=='x') a[9]=1; }

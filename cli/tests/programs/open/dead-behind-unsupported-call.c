// expect: UNKNOWN
// run: --no-test-cases --verbose
// output: blocked [out-of-bounds-write]
// no-output: unreachable [out-of-bounds-write]
#include <stdio.h>
int a[4]; static char buf[BUFSIZ];
int main(void){ FILE *f=fmemopen(buf,BUFSIZ,"w"); if(!f) return 1; buf[0]=0; fprintf(f,"x%d",1); fflush(f); if(buf[0]=='x') a[9]=1; }

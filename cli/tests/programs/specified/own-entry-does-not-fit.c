// expect: ERROR
// run: --64 --specifications sensor.spec
// output: own-entry-does-not-fit.c:5:25: the entry at sensor.spec:3:1 does not fit 'sensor_read'
int sensor_read(short *samples, int room);
int main(void) { return sensor_read(0, 0); }

// expect: TRUE
// run: --64 --preset absint --specifications sensor.spec
// output: 'sensor_read' behaves as its specification at sensor.spec:3:1 says
struct sensor *sensor_open(const char *name);
int sensor_read(struct sensor *, short *samples, int room);
void sensor_close(struct sensor *);
void fatal(const char *format, ...);
int main(void) {
  short samples[16];
  struct sensor *sensor = sensor_open("left");
  if (!sensor) fatal("no sensor %d", 1);
  int count = sensor_read(sensor, samples, 16);
  sensor_close(sensor);
  return count > 0 ? samples[count - 1] : 0;
}

// expect: FALSE
// run: --stop-on-fail
#include <arpa/inet.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
int main(void) {
  int data = -1, client = -1, server = socket(AF_INET, SOCK_STREAM, IPPROTO_TCP);
  struct sockaddr_in address;
  char text[14];
  do {
    if (server == -1) break;
    memset(&address, 0, sizeof address);
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = inet_addr("127.0.0.1");
    address.sin_port = htons(27015);
    if (bind(server, (struct sockaddr *)&address, sizeof address) == -1) break;
    if (listen(server, 5) == -1) break;
    client = accept(server, NULL, NULL);
    if (client == -1) break;
    int length = recv(client, text, sizeof text - 1, 0);
    if (length == -1 || length == 0) break;
    text[length] = 0;
    data = atoi(text);
  } while (0);
  if (server != -1) close(server);
  if (client != -1) close(client);
  printf("%d\n", data + 1);
}

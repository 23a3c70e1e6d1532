/*
 * A long cable for kernels without netem: delay NEAR FAR MS passes each frame from one TAP device to the other after MS
 * milliseconds, which may have a fraction. It prints a line when both devices exist.
 */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <linux/if_tun.h>
#include <net/if.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <time.h>
#include <unistd.h>

enum { CAPACITY = 8192 };

static struct frame {
  long long due_us;
  int to, length;
  char bytes[1536];
} queue[CAPACITY];

static long long now_us(void) {
  struct timespec now;
  clock_gettime(CLOCK_MONOTONIC, &now);
  return now.tv_sec * 1000000LL + now.tv_nsec / 1000;
}

static int open_tap(const char *name) {
  struct ifreq request = {.ifr_flags = IFF_TAP | IFF_NO_PI};
  strncpy(request.ifr_name, name, IFNAMSIZ - 1);
  int tap = open("/dev/net/tun", O_RDWR);
  if (tap >= 0 && ioctl(tap, TUNSETIFF, &request) == 0) return tap;
  perror(name);
  exit(1);
}

int main(int count, char **words) {
  if (count != 4) return 2;
  long long delay_us = atof(words[3]) * 1000;
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  /* By default, the kernel may end each wait 50 microseconds late. */
  prctl(PR_SET_TIMERSLACK, 1);
  struct pollfd taps[2] = {{open_tap(words[1]), POLLIN, 0}, {open_tap(words[2]), POLLIN, 0}};
  puts("ready");
  fflush(stdout);
  for (unsigned head = 0, tail = 0;;) {
    struct frame *first = &queue[head % CAPACITY];
    long long wait_us = first->due_us - now_us();
    if (head != tail && wait_us <= 0) {
      /* A device refuses frames with EIO until it is up. */
      if (write(first->to, first->bytes, first->length) < 0 && errno != EIO) perror("write");
      head++;
      continue;
    }
    /* While the queue is full, frames wait in the devices. */
    int watched = tail - head + 2 <= CAPACITY ? 2 : 0;
    struct timespec wait = {wait_us / 1000000, wait_us % 1000000 * 1000};
    if (ppoll(taps, watched, head == tail ? NULL : &wait, NULL) <= 0) continue;
    for (int at = 0; at < watched; at++) {
      if (taps[at].revents == 0) continue;
      struct frame *last = &queue[tail++ % CAPACITY];
      last->length = read(taps[at].fd, last->bytes, sizeof last->bytes);
      if (last->length < 0) return 1;
      last->to = taps[1 - at].fd;
      last->due_us = now_us() + delay_us;
    }
  }
}

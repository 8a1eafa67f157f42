#!/bin/sh
visits=$(printf 'INCR visits\r\nQUIT\r\n' | nc -w 2 redis 6379 | head -n 1 | tr -d ':\r')
printf 'Content-Type: text/plain\r\n\r\nVisit %s, served by %s\n' "$visits" "$(hostname)"

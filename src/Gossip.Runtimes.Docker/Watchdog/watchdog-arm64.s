// The same as watchdog-amd64.s, for arm64.

        .set    base, 0x400000

file:   .byte   0x7f, 'E', 'L', 'F', 2, 1, 1, 0
        .quad   0
        .short  2, 183                          // an executable, for arm64
        .long   1
        .quad   base + start - file
        .quad   segment - file
        .quad   0
        .long   0
        .short  64, 56, 1, 64, 0, 0

segment:
        .long   1, 5
        .quad   0, base, base
        .quad   end - file, end - file
        .quad   0x10000

        .set    buffer, 0x8000
        .set    lease, buffer
        .set    entries, 2 * buffer
        .set    cgroup, 3 * buffer

// x20: end of the lease; x21: /proc; x22, x23: next directory entry and their end; x24: boot id; x25: pid
start:  sub     sp, sp, 4 * buffer
        add     x20, sp, lease
        adr     x1, boot_path
        add     x19, sp, cgroup
        bl      load
        ldr     x24, [x19]

check:  adr     x1, lease_path
        add     x19, sp, lease
        bl      load
        cmp     x0, 0
        b.le    1f
        add     x20, x19, x0
1:      mov     x0, 7                           // CLOCK_BOOTTIME
        ldp     x9, x26, [x19]
        cmp     x9, x24
        b.eq    2f
        mov     x0, 0                           // CLOCK_REALTIME
        ldr     x26, [x19, 16]
2:      mov     x8, 113                         // clock_gettime
        mov     x1, sp
        svc     0
        ldp     x9, x10, [sp]
        ldr     w11, billion
        madd    x9, x9, x11, x10
        cmp     x9, x26
        b.ge    expired
        adr     x0, check_interval
sleep:  mov     x8, 101                         // nanosleep
        mov     x1, 0
        svc     0
        b       check

expired:
        adr     x1, proc_path
        bl      open
        mov     x21, x0
list:   mov     x8, 61                          // getdents64
        mov     x0, x21
        add     x1, sp, entries
        mov     x2, buffer
        svc     0
        mov     x22, x1
        add     x23, x1, x0
        cmp     x0, 0
        b.gt    entry
        mov     x0, x21
        bl      close
        adr     x0, kill_interval
        b       sleep

entry:  cmp     x22, x23
        b.hs    list
        add     x1, x22, 19                     // d_name
        ldrh    w9, [x22, 16]                   // d_reclen
        add     x22, x22, x9
        mov     x25, 0
        mov     x10, x1
        mov     x11, 10
digit:  ldrb    w9, [x10], 1
        sub     x9, x9, '0'
        cmp     x9, 9
        b.hi    process
        madd    x25, x25, x11, x9
        b       digit

process:
        cbz     x25, entry
        mov     x0, x21
        bl      open
        mov     x26, x0
        adr     x1, cgroup_name
        add     x19, sp, cgroup
        bl      load
        add     x12, x19, x0
        sub     x12, x12, 63
        mov     x0, x26
        bl      close

search: sub     x12, x12, 1
        cmp     x12, x19
        b.lo    entry
        ldur    x9, [x12, -8]
        ldr     x10, conmon
        cmp     x9, x10
        b.eq    search
        add     x13, sp, lease
        add     x13, x13, 24
id:     mov     x14, x13
        add     x13, x13, 64
        cmp     x13, x20
        b.hi    search
        mov     x15, x12
3:      ldr     x9, [x14], 8
        ldr     x10, [x15], 8
        cmp     x9, x10
        b.ne    id
        cmp     x14, x13
        b.lo    3b
        mov     x8, 129                         // kill
        mov     x0, x25
        mov     x1, 9                           // SIGKILL
        svc     0
        b       entry

// Reads the file x1 in the directory x0 into x19. Returns its length, or a negative error.
load:   mov     x27, x30
        bl      open
        mov     x9, x0
        mov     x8, 63                          // read
        mov     x1, x19
        mov     x2, buffer
        svc     0
        mov     x10, x0
        mov     x0, x9
        bl      close
        mov     x0, x10
        ret     x27

open:   mov     x8, 56                          // openat
        mov     x2, 0                           // O_RDONLY
        svc     0
        ret

close:  mov     x8, 57
        svc     0
        ret

billion:        .long   1000000000
        .balign 8, 0
check_interval: .quad   0, 100000000
kill_interval:  .quad   0, 500000000
conmon:         .ascii  "-conmon-"
boot_path:      .asciz  "/proc/sys/kernel/random/boot_id"
lease_path:     .asciz  "/lease/lease"
proc_path:      .asciz  "/proc"
cgroup_name:    .asciz  "cgroup"
end:

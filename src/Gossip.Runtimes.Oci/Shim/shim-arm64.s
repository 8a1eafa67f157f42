// The same as shim-amd64.s, for arm64.

        .set    base, 0x400000

        .set    zeros, 0
        .set    reader, 32
        .set    writer, 36
        .set    polled, 40
        .set    status, 56
        .set    buffer, 64
        .set    capacity, 0x100000

        .macro  system number
        mov     x8, \number
        svc     0
        .endm

        .macro  must number
        system  \number
        tbnz    x0, 63, fail
        .endm

file:   .byte   0x7f, 'E', 'L', 'F', 2, 1, 1, 0
        .quad   0
        .short  2, 183                          // an executable, for arm64
        .long   1
        .quad   base + start - file, segments - file, 0
        .long   0
        .short  64, 56, 2, 64, 0, 0
segments:
        .long   1, 5
        .quad   0, base, base, end - file, end - file, 0x10000
        .long   0x6474e551, 6
        .quad   0, 0, 0, 0, 0, 16

start:  mov     x20, sp                         // argc, argv, envp
        sub     sp, sp, capacity + 4096

        mov     x0, 2                           // SIG_SETMASK
        adr     x1, all
        mov     x2, 0
        mov     x3, 8                           // bytes of a set
        must    135                             // rt_sigprocmask

        mov     x19, 64
        add     x1, sp, zeros
reset:  mov     x0, x19
        system  134                             // rt_sigaction
        subs    x19, x19, 1
        b.ne    reset

        mov     x0, -1
        adr     x1, all
        mov     x2, 8
        mov     x3, 0x80000                     // SFD_CLOEXEC
        orr     x3, x3, 0x800                   // SFD_NONBLOCK
        must    74                              // signalfd4
        mov     w21, 1                          // POLLIN
        stp     w0, w21, [sp, polled]

        mov     x0, 36                          // PR_SET_CHILD_SUBREAPER
        mov     x1, 1
        must    167                             // prctl

        add     x0, sp, reader
        mov     x1, 0x80000                     // O_CLOEXEC
        must    59                              // pipe2
        ldr     w0, [sp, reader]
        stp     w0, w21, [sp, polled + 8]
        mov     x1, 4                           // F_SETFL
        mov     x2, 0x800                       // O_NONBLOCK
        must    25                              // fcntl
        ldr     w0, [sp, reader]
        mov     x1, 0666
        must    52                              // fchmod

        mov     x0, 17                          // SIGCHLD
        mov     x1, 0
        must    220                             // clone, as fork
        cbz     x0, child
        add     x1, sp, status
        mov     x2, 0
        mov     x3, 0
        must    260                             // wait4, for runc
        mov     x19, 0                          // the program's pid while it runs, otherwise 0
        ldr     w0, [sp, status]
        cbnz    w0, copy

        mov     x0, -100                        // AT_FDCWD
        ldr     x1, [x20, 16]                   // PID_FILE
        mov     x2, 0
        must    56                              // openat
        mov     x21, x0
        add     x1, sp, buffer
        mov     x2, 16
        must    63                              // read
        mov     x0, x21
        system  57                              // close
        mov     x2, 10
digit:  ldrb    w0, [x1], 1
        subs    x0, x0, '0'
        b.mi    parsed
        madd    x19, x19, x2, x0
        b       digit
parsed: cbz     x19, fail

reap:   mov     x0, -1
        add     x1, sp, status
        mov     x2, 1                           // WNOHANG
        mov     x3, 0
        must    260                             // wait4
        cbz     x0, sleep
        cmp     x0, x19
        b.ne    reap
        mov     x19, 0
        b       copy

sleep:  add     x0, sp, polled
        mov     x1, 2
        mov     x2, 0                           // no timeout
        mov     x3, 0
        system  73                              // ppoll
        ldr     w0, [sp, polled]
        add     x1, sp, buffer
        mov     x2, 128
        system  63                              // read, to discard a signal

copy:   ldr     w0, [sp, reader]
        add     x1, sp, buffer
        mov     x2, capacity
        system  63                              // read
        mov     x2, x0
write:  cmp     x2, 0
        b.le    copied
        mov     x0, 1
        system  64                              // write
        add     x1, x1, x0
        sub     x2, x2, x0
        cmp     x0, 0
        b.gt    write
copied: cbnz    x19, reap

        ldrb    w0, [sp, status + 1]
        ldr     w1, [sp, status]
        ands    w1, w1, 0x7f
        b.eq    exit
        add     w0, w1, 128
exit:   system  93

child:  ldr     w0, [sp, writer]
        mov     x1, 1
        mov     x2, 0
        must    24                              // dup3
        ldr     w0, [sp, writer]
        mov     x1, 2
        must    24
        mov     x0, 2                           // SIG_SETMASK
        add     x1, sp, zeros
        mov     x3, 8
        must    135                             // rt_sigprocmask
        add     x1, x20, 24                     // RUNC ARGUMENT...
        ldr     x0, [x1]
        ldr     x2, [x20]
        add     x2, x20, x2, lsl 3
        add     x2, x2, 16                      // envp
        system  221                             // execve

fail:   mov     x0, 2
        adr     x1, error
        mov     x2, end - error
        system  64                              // write
        mov     x0, 126
        b       exit

all:    .quad   -1
error:  .ascii  "gossip-shim: cannot run runc, or wait for its container\n"
end:

// Each test has nodes of its own and waits for them most of its time: some classes at once keep the machine busy.
[assembly: Xunit.v3.Parallelization(MaxThreads = 4)]

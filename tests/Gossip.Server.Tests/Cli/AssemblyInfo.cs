// Many of these tests wait for a real node, so one class for each processor would leave the processors idle.
[assembly: Xunit.v3.Parallelization(MaxThreads = 4)]

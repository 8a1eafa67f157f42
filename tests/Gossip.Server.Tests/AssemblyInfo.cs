// Many of these tests wait for real nodes, so one class for each processor would leave the processors idle.
[assembly: Xunit.v3.Parallelization(MaxThreads = 4)]

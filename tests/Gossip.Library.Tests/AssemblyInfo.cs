// Its nodes wait for each other nearly all the time: by one class a core these tests took five times as long as their work.
[assembly: Xunit.v3.Parallelization(MaxThreads = 6)]

namespace Gossip.Runtimes.Processes.Isolation;

/// <summary>
/// The root of the cgroup v2 tree that the node sees. In a container that is an ordinary group, which may either hold processes or pass
/// controllers on (cgroups(7), the "no internal processes" rule). So its processes move into a leaf, as with Docker in Docker and kind.
/// </summary>
static class CgroupRoot
{
    const string Root = CgroupTree.Root;
    const string Leaf = $"{Root}/init";
    const int Busy = 16; // EBUSY
    const int MaxAttempts = 100;

    static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(20);

    /// <summary>Whether it is a container's group. Only the machine's own root has no type.</summary>
    public static bool IsNested => File.Exists($"{Root}/cgroup.type");

    /// <param name="controllers">Such as <c>+cpu +memory</c>.</param>
    /// <exception cref="IOException">The kernel rejects it.</exception>
    public static void Enable(string controllers)
    {
        for (var attempt = 1; ; attempt++)
        {
            // This does not wait for EBUSY. Without the memory controller the write would succeed, and make the group a threaded one.
            if (IsNested) MoveProcessesToLeaf();
            try
            {
                File.WriteAllText($"{Root}/cgroup.subtree_control", controllers);
                return;
            }
            catch (IOException error) when (error.HResult == Busy && attempt < MaxAttempts)
            {
                Thread.Sleep(RetryInterval); // a process has forked or entered meanwhile, or is still exiting
            }
        }
    }

    static void MoveProcessesToLeaf()
    {
        foreach (var pid in File.ReadAllLines($"{Root}/cgroup.procs"))
        {
            if (pid == "0") continue; // a process of another PID namespace has no number here
            Directory.CreateDirectory(Leaf);
            try
            {
                File.WriteAllText($"{Leaf}/cgroup.procs", pid);
            }
            catch (IOException) when (!Directory.Exists($"/proc/{pid}"))
            {
                // It has exited.
            }
        }
    }
}

using Gossip.Runtimes.Processes.Kernel;

namespace Gossip.Runtimes.Processes.Containers;

/// <summary>The program of a container that runs an image. No shell is beside it in the container.</summary>
/// <param name="Find">Null before it has started and after it has ended.</param>
/// <param name="SharesPids">It is in the PID namespace of the machine or of another container, so its children outlive it.</param>
sealed record ImageProcess(string ImageId, string StopSignal, bool SharesPids, Func<ProcessStat?> Find);

namespace Gossip.Core.Ports;

/// <summary>Whether the host app can take calls. A node that never reports this can.</summary>
sealed record HostServing(bool IsServing) : PodReport;

namespace Gossip.Core.Ports;

/// <summary>A request to code at the edge, such as the host app's own. The core never waits for the response.</summary>
/// <param name="Number">Comes back with the answer.</param>
abstract record HostCall(ulong Number);

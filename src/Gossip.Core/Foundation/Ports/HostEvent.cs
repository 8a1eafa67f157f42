namespace Gossip.Core.Ports;

/// <summary>Something that the host app's code must act on, such as a lost lock or a tick that is due.</summary>
abstract record HostEvent;

/// <summary>A request that writes nothing to this node's disk, so it is served also while the disk is full, failing or damaged.</summary>
abstract record DisklessRequest : Request;

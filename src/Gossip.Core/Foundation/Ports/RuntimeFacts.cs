using System.Collections.Immutable;
using System.ComponentModel;
using Gossip.Core.Primitives;

namespace Gossip.Core.Ports;

/// <summary>What a node tells the factory of a pod runtime about itself.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RuntimeFacts
{
    internal RuntimeFacts(string Folder, NodeId Node, NodeAddress Address, ImmutableArray<string> Hidden, Action<NodeNote> Note)
    {
        this.Folder = Folder;
        this.Node = Node;
        this.Address = Address;
        this.Hidden = Hidden;
        this.Note = Note;
    }

    /// <summary>The node's data folder. A runtime keeps to a folder of its own in it.</summary>
    internal string Folder { get; init; }

    /// <summary>The node's id: several nodes may share a machine or a container engine.</summary>
    internal NodeId Node { get; init; }

    /// <summary>Where other nodes reach this one; also the address of pods that ask for the machine's network.</summary>
    internal NodeAddress Address { get; init; }

    /// <summary>Files and folders of the machine that pods must not see: the data folder, and what the node's options name.</summary>
    internal ImmutableArray<string> Hidden { get; init; }

    /// <summary>Takes lines for the node's log, from any thread.</summary>
    internal Action<NodeNote> Note { get; init; }

    /// <summary>Null on a node without an image store, and for the runtimes that clean up after a dead node.</summary>
    internal IImageSource? Images { get; init; }

    /// <summary>The program that the network runs when it takes a floating address; null for none.</summary>
    internal string? TakeoverCommand { get; init; }

    /// <summary>Gives the endpoint that a peer's gossip comes from, if there is a NAT between the two nodes; else null.</summary>
    internal Func<NodeAddress, NodeAddress?> EndpointAcrossNat { get; init; } = _ => null;

    /// <summary>Sets or clears a condition of the node, from any thread.</summary>
    internal Action<NodeCondition> SetCondition { get; init; } = _ => { };
}

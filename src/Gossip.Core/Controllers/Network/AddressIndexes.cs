using Gossip.Core.Tables;

namespace Gossip.Core.Network;

/// <summary>The indexes of pod ranges and Service addresses. They exist before their controllers, to see the stored rows load.</summary>
sealed class AddressIndexes
{
    public AddressIndexes(string node)
    {
        Ranges = new RangeBook(node);
        Services = new ServiceBook(Ranges);
    }

    public RangeBook Ranges { get; }
    public ServiceBook Services { get; }

    /// <summary>Ranges come first, because Services take their addresses from one.</summary>
    public ITableObserver[] All => [Ranges, Services];
}

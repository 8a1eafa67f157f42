namespace Gossip.Core.Scheduling;

/// <summary>Notices whether a host app's filter or score reads the parts of <see cref="NodeFacts"/> that each placement changes.</summary>
sealed class UsageProbe
{
    public bool WasRead { get; set; }
}

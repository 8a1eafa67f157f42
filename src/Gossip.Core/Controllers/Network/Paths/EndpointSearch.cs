using System.Collections.Immutable;

namespace Gossip.Core.Network;

/// <summary>
/// Chooses where to send a peer's WireGuard packets. WireGuard itself follows a peer that it hears from, so the choice changes only while
/// the direct path fails. When both ends send to the endpoint that a third member sees, most NATs let the packets in.
/// </summary>
sealed class EndpointSearch
{
    /// <summary>WireGuard repeats a handshake after 5 s, so each endpoint gets at least one.</summary>
    const long TryForMs = 6_000;

    List<string> known = [];
    string lastAdvertised = "";
    long chosenAt;
    string? untried;

    public string Current { get; private set; } = "";

    /// <param name="advertised">The peer's own address and port.</param>
    /// <param name="seen">Where others see it.</param>
    /// <param name="isBehindNat">Its gossip does not come from its own address, so that is not worth a try.</param>
    public void Update(string advertised, ImmutableArray<string> seen, bool isBehindNat, long now)
    {
        List<string> all = [.. (isBehindNat ? seen : seen.Add(advertised)).Distinct()];
        var hasMoved = advertised != lastAdvertised;
        lastAdvertised = advertised;
        untried = all.Except(known).FirstOrDefault() ?? (all.Contains(untried ?? "") ? untried : null);
        known = all;
        if (hasMoved) Choose(isBehindNat ? all[0] : advertised, now);
    }

    public void OnFailure(long now)
    {
        if (untried is not null) Choose(untried, now);
        else if (now - chosenAt >= TryForMs) Choose(known[(known.IndexOf(Current) + 1) % known.Count], now);
    }

    /// <summary>Starts the wait anew, so that a later failure does not at once replace an endpoint that WireGuard has found.</summary>
    public void OnSuccess(long now) => chosenAt = now;

    void Choose(string endpoint, long now)
    {
        Current = endpoint;
        chosenAt = now;
        if (untried == endpoint) untried = null;
    }
}

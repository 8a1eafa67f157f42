namespace Gossip.Simulation.Registers;

/// <summary>What somebody did to a register.</summary>
internal enum CallKind { Read, Create, Replace, Delete, Put }

/// <summary>What came of it. Whoever has no answer does not know whether it was done.</summary>
internal enum CallEnd { Unknown, Done, Exists, Missing, Conflict }

/// <summary>One operation on a register, from its beginning to its answer, in real time. Nobody writes a value twice.</summary>
/// <param name="if">Only while the register holds this; null for whatever it holds.</param>
/// <param name="put">What it writes; null for none.</param>
internal sealed class Call(CallKind kind, string? @if, string? put, TimeSpan begin)
{
    public CallKind Kind => kind;
    public string? If => @if;
    public string? Put => put;
    public TimeSpan Begin => begin;

    /// <summary>The greatest value while there is no answer.</summary>
    public TimeSpan End { get; private set; } = TimeSpan.MaxValue;
    public CallEnd Outcome { get; private set; }

    /// <summary>What a read found; null for nothing.</summary>
    public string? Found { get; private set; }

    public void Answer(CallEnd outcome, TimeSpan end, string? found = null) => (Outcome, End, Found) = (outcome, end, found);

    /// <summary>
    /// What the register holds after the call, if it held <paramref name="now"/> and the call ended as it did; false when it could not.
    /// </summary>
    public bool Allows(string? now, out string? next)
    {
        next = now;
        var applies = kind == CallKind.Put || (kind == CallKind.Create ? now is null : now is not null && (@if is null || @if == now));
        switch (Outcome)
        {
            case CallEnd.Done when kind == CallKind.Read:
                return now == Found;
            case CallEnd.Done:
                next = put;
                return applies;
            case CallEnd.Unknown:
                if (applies) next = put;
                return applies; // where it does nothing, it need not be there
            case CallEnd.Exists:
                return now is not null;
            case CallEnd.Missing:
                return now is null;
            default:
                return now is not null && now != @if;
        }
    }

    public override string ToString()
    {
        var end = End == TimeSpan.MaxValue ? "" : $"{End.TotalSeconds:0.000}";
        var found = Outcome == CallEnd.Done && kind == CallKind.Read ? $" {Found ?? "nothing"}" : "";
        var does = $"{kind}{(@if is null ? "" : $" if {@if}")}{(put is null ? "" : $" put {put}")}";
        return $"{begin.TotalSeconds:0.000}-{end} {does}: {Outcome}{found}";
    }
}

using System.Globalization;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.Nodes;

/// <summary>Gossips the node's lag with its capacity, so that peers wait longer for it before they suspect it or declare it dead.</summary>
sealed class LagAnnouncer(Swim swim) : INodePart
{
    public void OnSettled(Turn turn)
    {
        var lag = swim.Health.Lag;
        var last = swim.Health.AnnouncedLag;
        if (lag == last) return;
        if ((last == TimeSpan.Zero) != (lag == TimeSpan.Zero)) Log(lag, turn);
        swim.Health.AnnouncedLag = lag;
        swim.Announce(swim.OwnCapacity);
    }

    void Log(TimeSpan lag, Turn turn)
    {
        var name = swim.NameOf(swim.Self);
        var waited = string.Create(CultureInfo.InvariantCulture, $"the event loop lags by up to {lag.TotalSeconds:0.#} s");
        turn.Note(lag == TimeSpan.Zero
            ? new NodeNote(NoteLevel.Information, "OverloadOver", name, "inputs are handled in time again")
            : new NodeNote(NoteLevel.Information, "Overloaded", name, $"{waited}, so failures are detected later: check the CPU load"));
    }
}

using Gossip.Core.Ports;
using Gossip.Core.Turns;

namespace Gossip.Core.State;

/// <summary>Replaces one state of a partition, page by page. If the partition moves between two pages, it begins again.</summary>
/// <param name="caller">Has the restore's id.</param>
sealed class KeyRestore(ImportState import, KeyCaller caller, Action<Turn> wake)
{
    readonly StateEntry[] entries = import.Entries;
    long? replaces;
    int offset;
    bool isCalling;

    /// <summary>Null while it goes on.</summary>
    public Reply? Outcome { get; private set; }

    /// <summary>For people: what it waits for.</summary>
    public string Why { get; private set; } = "its partition does not respond";

    public void Advance(Turn turn)
    {
        if (isCalling || Outcome is not null) return;
        isCalling = true;

        var page = replaces is null ? [] : StateEntry.Page(entries.Skip(offset));
        var isLast = replaces is not null && offset + page.Length == entries.Length;
        var action = isLast ? KeyAction.Restore : KeyAction.Stage;
        var operation = new KeyOperation(action, Number: offset)
        {
            Changes = page,
            Replaces = replaces ?? 0,
            KeepsExisting = import.KeepsExisting,
        };
        caller.Call(operation, turn, (reply, later) =>
        {
            isCalling = false;
            OnReply(operation, reply);
            wake(later);
        });
    }

    void OnReply(KeyOperation page, Reply reply)
    {
        if (reply is StateFailed { Failure: StateFailure.Unavailable } failed)
        {
            Why = failed.Message;
            offset = 0;
        }
        else if (reply is not StateResult result) Outcome = reply;
        else if (page.Action == KeyAction.Restore) Outcome = result.Entries is [] ? result : new StateKept();
        else
        {
            replaces ??= result.Entries is [var header] ? KeyHeader.Read(header.Value).RestoreId : 0;
            offset += page.Changes.Length;
        }
    }
}

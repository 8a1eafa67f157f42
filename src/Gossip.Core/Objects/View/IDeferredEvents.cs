namespace Gossip.Core.View;

/// <summary>A change whose events are worded later, or never. It must read nothing that changes.</summary>
interface IDeferredEvents
{
    /// <summary>It makes at least one event that no other repeats.</summary>
    bool IsNew { get; }

    void NoteIn(EventLog log);
}

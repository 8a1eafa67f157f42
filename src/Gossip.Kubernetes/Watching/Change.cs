using Gossip.Core.Primitives;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Kinds;

namespace Gossip.Kubernetes.Watching;

/// <summary>One object came, changed or went.</summary>
/// <param name="before">Null for one that came.</param>
/// <param name="after">What it is now; of one that went, what it last was.</param>
sealed class Change(ObjectState? before, ObjectState after, bool isEnd)
{
    Dictionary<ShownForm, ReadOnlyMemory<byte>>? forms;

    public ObjectName Name => after.Name;

    public bool IsEnd => isEnd;

    public string Version => after.Version;

    public string? PreviousVersion => before?.Version;

    /// <summary>May render the object, so read it once.</summary>
    public Shown After => after.Show();

    /// <summary>As in Kubernetes, an object that leaves a selection is reported as it last was in it, at the new version.</summary>
    public Shown LeftSelection(ServedKind kind) => before!.Show().At(kind, Version);

    /// <summary>The time in its version, in milliseconds, but no later than this node saw it: the writer's clock may be ahead.</summary>
    public long WrittenAt { get; init; }

    /// <summary>About how many bytes it keeps in memory.</summary>
    public int Size { get; init; }

    /// <summary>What it is to one who sees only some objects; null when it is nothing.</summary>
    public string? TypeFor(Choice choice) => (before?.IsSelectedBy(choice) == true, !isEnd && after.IsSelectedBy(choice)) switch
    {
        (false, true) => "ADDED",
        (true, true) => "MODIFIED",
        (true, false) => "DELETED",
        _ => null,
    };

    /// <summary>Made by the first who asks, for all. Ages in a table are those of then.</summary>
    /// <param name="shown"><see cref="After"/>.</param>
    public ReadOnlyMemory<byte> In(ShownForm form, Shown shown, DateTimeOffset now)
    {
        if (form.Form == AnswerForm.Json) return shown.Json;
        if (!after.IsRendered) return form.Alone(shown, now); // a burst has too many changes to keep their forms
        var known = LazyInitializer.EnsureInitialized(ref forms, () => []);
        lock (known)
        {
            if (!known.TryGetValue(form, out var made)) known[form] = made = form.Alone(shown, now);
            return made;
        }
    }
}

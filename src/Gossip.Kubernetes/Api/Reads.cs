using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Api.Pods;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Watching;

namespace Gossip.Kubernetes.Api;

/// <summary>Answers GET: of an object, of a list or a part of one, and of a watch.</summary>
static class Reads
{
    /// <summary>Null when the answer was a stream, and is over.</summary>
    public static async Task<ApiAnswer?> AnswerAsync(ApiCall call)
    {
        var (path, query) = (call.Path, call.Query);
        var accepted = Accepts.Negotiate(call.Request, AnswerForm.Table);
        if (accepted == AnswerForm.None)
            return Statuses.NotAcceptable("only application/json is served, also as=Table and as=PartialObjectMetadata of meta.k8s.io/v1");
        var form = new ShownForm(path.Kind, accepted, query["includeObject"].ToString());
        var (choice, refused) = Choice.Read(path, query);
        if (choice is null) return refused;
        var history = call.Cluster.Histories.Of(path.Kind);
        var isWatch = QueryValues.IsTrue(query["watch"]);
        if (isWatch || path.Name.Length == 0)
        {
            if (call.Cluster.Relay is { } relay && await relay.TryRelayAsync(call, history.Life)) return null;
            await call.Cluster.CatchUpAsync(path.Kind, call.Gone);
        }
        var number = await NumberOfAsync(call, history, choice, isWatch);
        if (isWatch)
        {
            (var asked, refused) = WatchOptions.Read(query, history.Life, path.Kind.IsStrong || await HasStrongAsync(call), number);
            return asked is null ? refused : await new Watch(call, history, choice, form, asked).AnswerAsync();
        }
        // A get has every acknowledged write, so it is not older than any list, whichever node that was from.
        if (path.Name.Length > 0) number ??= 0;
        (var options, refused) = ReadOptions.Read(query, history.Life, number);
        if (options is null) return refused;
        if (path.Name.Length == 0) return await ListAsync(call, history, choice, form, options);
        var mayBeStale = query["resourceVersion"] == "0";
        var name = await ReplacedPods.NameToReadAsync(call);
        if (await call.Cluster.FindAsync(path.Kind, path.Namespace, name, call.Gone, mayBeStale: mayBeStale) is not { } found)
            return Statuses.NotFound(path.Kind, path.Name);
        return new ApiAnswer(200, []) { Raw = form.Alone(found.Shown, call.Cluster.Clock.GetUtcNow()), ContentType = form.ContentType };
    }

    /// <summary>Where in the kind's history the request's version is, if it is that of an object and the request can be served.</summary>
    static async Task<ulong?> NumberOfAsync(ApiCall call, KindHistory history, Choice choice, bool isWatch)
    {
        if (ObjectVersions.Parse(call.Query["resourceVersion"].ToString()) is not { } version) return null;
        var (kind, name) = (history.Kind, choice.Name.Length > 0 ? choice.Name : choice.Fields.Required("metadata.name"));
        ObjectName? only = name is not null && (choice.Namespace.Length > 0 || !kind.Namespaced) ? kind.Name(choice.Namespace, name) : null;
        var cluster = await (only is { } one ? call.Cluster.RefreshAsync(one, call.Gone) : call.Cluster.LookAsync(call.Gone));
        var state = history.Advance(cluster);
        var isNotOlder = !isWatch && call.Query["resourceVersionMatch"] != "Exact" && (only is not null || !history.HasPeers);
        return isNotOlder ? state.Number : history.NumberOf(version, only, Watch.ClientOf(call));
    }

    static async Task<ApiAnswer> ListAsync(ApiCall call, KindHistory history, Choice choice, ShownForm form, ReadOptions options)
    {
        var reader = await call.Cluster.ReadAsync(call.Gone);
        KindSnapshot? all = reader.All(form.Kind);
        if (options.Version > all.Number) return ReadOptions.TooOld(history.Life.Text(options.Version));
        if (options.Exact) all = history.At(options.Version);
        if (all is null)
            return options.From > 0
                ? Statuses.Expired("the provided continue parameter is too old: start a new list without the continue parameter")
                : ReadOptions.TooOld(history.Life.Text(options.Version));
        var metadata = new JsonObject { ["resourceVersion"] = all.Version };
        var candidates = all.Candidates(choice).Skip(options.From);
        if (options.Limit > 0 && EndOfPage(all, candidates, choice, options.Limit) is var (length, left))
        {
            history.Keep(all);
            metadata["continue"] = ReadOptions.TokenOf(all.Version, options.From + length);
            if (!choice.HasSelectors) metadata["remainingItemCount"] = left;
            candidates = candidates.Take(length);
        }
        // The items are rendered while they are sent. Only a list that fits the cache is held whole, to be compressed.
        var chosen = await call.Cluster.ShowAsync(form.Kind, all.Choose(candidates, choice), call.Gone);
        if (DeletionWait.Is(call, choice)) chosen = chosen.Where(DeletionWait.Awaits);
        var kept = form.Form == AnswerForm.Json ? Whole(chosen) : null;
        var items = kept?.Select(json => (ReadOnlyMemory<byte>)json) ?? chosen.Select(shown => form.Item(shown, reader.Now));
        return new ApiAnswer(200, form.Head(metadata), form.ItemsField, items) { ContentType = form.ContentType, Kept = kept };
    }

    /// <summary>How many candidates make a page, and without selectors how many follow it; null for the last page.</summary>
    static (int Length, int Left)? EndOfPage(KindSnapshot all, IEnumerable<Entry> candidates, Choice choice, int limit)
    {
        if (!choice.HasSelectors) return candidates.Count() - limit is > 0 and var left ? (limit, left) : null;
        var (length, seen) = (0, 0);
        foreach (var entry in candidates)
        {
            if (choice.Sees(all.History.Show(entry, all)) && ++seen > limit) return (length, 0);
            length++;
        }
        return null;
    }

    /// <summary>Null if it is too long.</summary>
    static List<byte[]>? Whole(IEnumerable<Shown> chosen)
    {
        var (items, bytes) = (new List<byte[]>(), 0L);
        foreach (var shown in chosen)
        {
            if ((bytes += shown.Json.Length) > ShownCache.MaxBytes) return null;
            items.Add(shown.Json);
        }
        return items;
    }

    static async Task<bool> HasStrongAsync(ApiCall call) =>
        (await call.Cluster.LookAsync(call.Gone)).HasStrong(call.Path.Kind.TableKind);
}

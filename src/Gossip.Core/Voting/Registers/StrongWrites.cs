using System.Collections.Immutable;
using System.Text.Json;
using Gossip.Core.Kinds;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Requests;
using Gossip.Core.Tables;
using Gossip.Core.View;

namespace Gossip.Core.Registers;

/// <summary>What requests make of a register: pure functions of what it holds, which the voters' majority has then to take.</summary>
static class StrongWrites
{
    /// <summary>By which an object asks for a register when it is created.</summary>
    public const string Annotation = "gossip.dev/consistency";

    /// <summary>The voters decide a write of a strong kind, of an object that was born strong, and of a new one that asks for it.</summary>
    public static bool IsFor(Request request, Catalog objects)
    {
        if (request is not (CreateObject or ReplaceObject or DeleteObject)) return false;
        if (ObjectKinds.Of(NameOf(request)).IsStrong) return true;
        var held = objects.Find(NameOf(request));
        return request is CreateObject create ? held is not { Birth.IsCopy: false } && Asks(create.Fields) : held is { Birth.IsCopy: true };
    }

    /// <summary>Whether an object has the <see cref="Annotation"/> with the value <c>strong</c>.</summary>
    public static bool Asks(ImmutableArray<ObjectField> fields)
    {
        var annotations = ObjectRules.Json(fields, "metadata.annotations");
        if (annotations.Span.IndexOf("\"strong\""u8) < 0) return false;
        try
        {
            using var read = JsonDocument.Parse(annotations);
            return read.RootElement.ValueKind == JsonValueKind.Object && read.RootElement.TryGetProperty(Annotation, out var value)
                && value.ValueKind == JsonValueKind.String && value.ValueEquals("strong");
        }
        catch (Exception broken) when (JsonTexts.IsBroken(broken))
        {
            return false;
        }
    }

    public static ObjectName NameOf(Request request) => request switch
    {
        ReadObject read => read.Name,
        CreateObject create => create.Name,
        ReplaceObject replace => replace.Name,
        DeleteObject delete => delete.Name,
        CollectRegister collect => collect.Name,
        _ => throw new InvariantBroken($"no rule for {request.GetType().Name}"),
    };

    /// <summary>What is wrong with a request, whatever the register holds.</summary>
    public static Refused? Check(Request request)
    {
        var (name, fields) = request switch
        {
            CreateObject create => (create.Name, create.Fields),
            ReplaceObject replace => (replace.Name, replace.Fields),
            _ => (NameOf(request), []),
        };
        if (!ObjectKinds.Of(name).MayBeStrong)
            return new Refused(
                RefusedBecause.Invalid, $"metadata.annotations: a {name.Kind} works in every partition, so it cannot be strong: "
                + $"remove {Annotation}", "metadata.annotations");
        if (fields.IsEmpty) return null;
        if (ObjectRules.Check(name, fields) is { } refused) return refused;
        if (ObjectRules.Json(fields, Fields.Finalizers) is { IsEmpty: false } finalizers && !finalizers.Span.SequenceEqual("[]"u8))
            return new Refused(
                RefusedBecause.Invalid,
                $"{Fields.Finalizers}: a strong {name.Kind} cannot have finalizers: it is removed as soon as it is deleted",
                Fields.Finalizers);
        var bytes = fields.Sum(field => field.Weight);
        return bytes > RegisterState.ValueMost - Limit
            ? new Refused(
                RefusedBecause.TooLarge, $"{name} takes {bytes} bytes; the limit for a strong object is {RegisterState.ValueMost - Limit}")
            : null;
    }

    /// <summary>For what stands beside the fields.</summary>
    const int Limit = 1 << 10;

    /// <summary>The state after the request, and its answer if that state comes to be. Who is refused leaves all as it is.</summary>
    /// <param name="change">Which no other change has.</param>
    /// <param name="parent">The namespace of what is created.</param>
    public static (RegisterState Next, Reply Reply) Decide(Request request, in RegisterState now, ulong change, Stamp at, Uid parent)
    {
        var name = NameOf(request);
        var held = now.IsEmpty ? null : StrongObject.Read(now.Value);
        if (held is null && request is not CreateObject)
            return (now, new Refused(RefusedBecause.NotFound, $"{name} not found"));
        switch (request)
        {
            case CreateObject when held is not null:
                return (now, new Refused(RefusedBecause.AlreadyExists, $"{name} already exists"));
            case ReplaceObject { IfVersion: not 0 } replace when replace.IfVersion != now.Version:
                return (now, Changed(name, replace.IfVersion, now));
            case DeleteObject { IfVersion: not 0 } delete when delete.IfVersion != now.Version:
                return (now, Changed(name, delete.IfVersion, now));
            case CreateObject create:
                var uid = new Uid(change, StableHash.Mix(change, now.Version) % CausalContext.SeqMost);
                var made = new StrongObject(uid, at, create.ApiVersion, parent, Whole(create.Fields));
                return Store(name, made with { Generation = 1 }, now, change);
            case ReplaceObject replace:
                var next = held! with { Fields = Whole(replace.Fields) };
                if (next.ToBytes().AsSpan().SequenceEqual(now.Value.Span)) return (now, Shown(name, held!, now));
                if (replace.RaisesGeneration) next = next with { Generation = Math.Max(1, next.Generation) + 1 };
                return Store(name, next, now, change);
            case DeleteObject:
                return (new RegisterState(now.Version + 1, change, default), new Deleted(name));
            default:
                return (now, Shown(name, held!, now));
        }
    }

    static (RegisterState, Reply) Store(ObjectName name, StrongObject strong, in RegisterState now, ulong change)
    {
        var next = new RegisterState(now.Version + 1, change, strong.ToBytes());
        return (next, Shown(name, strong, next));
    }

    static ObjectStored Shown(ObjectName name, StrongObject strong, in RegisterState state) =>
        new(ViewBuilder.View(name, strong, state.Version, state.Version));

    static ImmutableArray<ObjectField> Whole(ImmutableArray<ObjectField> fields) =>
        [.. fields.Where(field => !ObjectRules.IsNull(field)).OrderBy(field => field.Path, StringComparer.Ordinal)];

    static Refused Changed(ObjectName name, ulong since, in RegisterState now) =>
        new(RefusedBecause.Conflict, $"{name} has changed since version {since}, and is at {now.Version}: read it again");
}

/// <summary>Of a voter to itself: a register is empty, and can be forgotten once every voter has taken that.</summary>
sealed record CollectRegister(ObjectName Name) : Request;

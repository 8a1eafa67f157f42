using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Templates;
using Gossip.Core.View;

namespace Gossip.Node.Workloads;

/// <summary>What a host app's code says of one workload, and the Deployment or DaemonSet that it makes of it.</summary>
sealed class Declaration : IDeclaration
{
    public const string TextAnnotation = "gossip.dev/declaration", StampAnnotation = "gossip.dev/declared-at";
    public const string Kind = "Deployment", EveryHostKind = DaemonSetKind.Kind, Namespace = "default";

    const string IdleTimeoutKey = "idleTimeout";

    readonly Workload workload;

    public Declaration(Workload workload)
    {
        this.workload = workload;
        var options = workload.Options;
        var text = new JsonObject
        {
            ["copies"] = workload.Copies,
            ["restart"] = options.RestartPolicy.ToString(),
            ["stopWithin"] = Seconds(options.StopWithin),
            ["spread"] = options.Spread,
            ["labels"] = Json(options.Labels),
        };
        // Without these the text is that of release 0.1.0, so an upgrade changes nothing.
        if (workload.IsOnEveryHost) text["copies"] = "every host";
        if (options.Placement.Requests.ToJson() is { } requests) text["requests"] = requests;
        if (options.Placement.ToAffinity() is { } affinity) text["affinity"] = affinity;
        if (IsStateless) text["stateless"] = true;
        if (IdleSeconds > 0) text["idleTimeout"] = IdleSeconds;
        if (Rebalances) text["rebalance"] = true;
        // A hash, because the text is logged and the environment may hold secrets.
        if (workload.Program is { } program)
            text[program.RuntimeClass] = StableHash.Of(ProgramText()).ToString("x16", CultureInfo.InvariantCulture);
        if (options is ContainerOptions { IdleTimeout: { } idle } container)
        {
            text[IdleTimeoutKey] = IdleTimeout.Format(idle);
            text["hostPorts"] = string.Join(',', container.Ports.Select(port => port.HostPort));
        }
        Text = text.ToJsonString();
    }

    public Workload Workload => workload;

    public string ApiVersion => workload.Instances is null ? "apps/v1" : InstanceSetKind.ApiVersion;

    bool IsStateless => workload.Instances is { Options.Exclusive: false };

    long IdleSeconds => Seconds(workload.Instances?.Options.IdleTimeout ?? TimeSpan.Zero);
    bool Rebalances => workload.Instances is { Options.Rebalance: true };
    public string Name => workload.Id;

    /// <summary>All of it in one line: two declarations that say the same have the same text.</summary>
    public string Text { get; }

    public static ObjectName NameOf(string workload) => new(Kind, Namespace, workload);

    public ObjectName ObjectName => workload.Instances is not null ? InstanceSetKind.NameOf(workload.Name)
        : new(workload.IsOnEveryHost ? EveryHostKind : Kind, Namespace, Name);

    /// <summary>The object that another deployment of the app may have declared under this name.</summary>
    public ObjectName OtherObjectName => new(workload.IsOnEveryHost ? Kind : EveryHostKind, Namespace, Name);

    /// <summary>The objects that host apps have declared.</summary>
    public static IEnumerable<ObjectView> AllIn(ClusterView view) =>
        view.ObjectIndex.OfKind(Kind, Namespace).Concat(view.ObjectIndex.OfKind(EveryHostKind, Namespace))
            .Where(held => Read(held) is not null);

    /// <summary>Why the cluster would reject the pod template.</summary>
    public IEnumerable<string> TemplateErrors() =>
        PodTemplateReader.Check(Field(Fields.Template, Template(Labels())).Json).Select(problem => $"{problem.Field}: {problem.Message}");

    /// <summary>What an object says of who declared it; null for one that no host app did.</summary>
    public static (string Text, DeclarationStamp Stamp)? Read(ObjectView held)
    {
        if (held[Fields.Annotations] is not { } json || Parse(json) is not { } annotations) return null;
        return TextOf(annotations, StampAnnotation) is { } stamp && DeclarationStamp.TryRead(stamp) is { } read
            ? (TextOf(annotations, TextAnnotation) ?? "", read) : null;
    }

    /// <summary>The object's fields: those of this declaration, and whatever else it has.</summary>
    /// <param name="held">Null for a new one.</param>
    public ImmutableArray<ObjectField> ToFields(DeclarationStamp stamp, ObjectView? held = null)
    {
        var annotations = (held?[Fields.Annotations] is { } json ? Parse(json) : null) ?? [];
        // An idle timeout that an operator has added stays.
        if (TextOf(annotations, TextAnnotation)?.Contains($"\"{IdleTimeoutKey}\":", StringComparison.Ordinal) == true)
            annotations.Remove(IdleTimeout.Annotation);
        if (workload.Options is ContainerOptions { IdleTimeout: { } idle }) annotations[IdleTimeout.Annotation] = IdleTimeout.Format(idle);
        annotations[TextAnnotation] = Text;
        annotations[StampAnnotation] = stamp.ToString();
        var labels = Labels();
        ImmutableArray<ObjectField> own =
        [
            Field(Fields.Labels, labels),
            Field(Fields.Annotations, annotations),
            Field(Fields.Replicas, JsonValue.Create(workload.Copies)),
            Field(Fields.Selector, new JsonObject { ["matchLabels"] = new JsonObject { ["app"] = workload.Name } }),
            Field(Fields.Template, Template(labels)),
        ];
        if (workload.IsOnEveryHost) own = own.RemoveAll(field => field.Path == Fields.Replicas);
        if (workload.Instances is not null)
            own = own.AddRange(
                Field(InstanceSetKind.IdleField, JsonValue.Create(IdleSeconds)),
                Field(InstanceSetKind.StatelessField, JsonValue.Create(IsStateless ? 1 : 0)));
        return held is null ? own : [.. own, .. held.Fields.Where(field => own.All(mine => mine.Path != field.Path))];
    }

    /// <summary>
    /// Claims a Deployment that a host app of data format 1 created, which had no declaration annotations. With default options only
    /// the annotations are added, so its pods and its replica count stay. Null if the Deployment is anybody else's.
    /// </summary>
    public ImmutableArray<ObjectField>? TryClaim(DeclarationStamp stamp, ObjectView held)
    {
        if (workload.IsOnEveryHost || workload.Program is not null) return null;
        var original = new JsonObject
        {
            ["metadata"] = new JsonObject { ["labels"] = new JsonObject { ["app"] = Name } },
            ["spec"] = new JsonObject
            {
                ["runtimeClassName"] = RuntimeNames.InProcess,
                ["containers"] = new JsonArray(new JsonObject { ["name"] = Name, ["image"] = Name }),
            },
        };
        // Byte for byte, and without annotations: a manifest of the same meaning that a user applied stays the user's.
        if (held[Fields.Annotations] is not null || held[Fields.Template] is not { } template
            || !template.Span.SequenceEqual(Field(Fields.Template, original).Json.Span)) return null;
        var declared = ToFields(stamp, held);
        return new Declaration(workload with { Options = new WorkloadOptions() }).Text == Text
            ? [.. held.Fields, declared.First(field => field.Path == Fields.Annotations)]
            : declared;
    }

    JsonObject Template(JsonObject labels)
    {
        var options = workload.Options;
        var annotations = new JsonObject { ["gossip.dev/handover"] = "stop-first" };
        if (Rebalances) annotations["gossip.dev/rebalance"] = "true";
        // A DaemonSet's pods never finish: see WorkloadRun.
        var restart = workload.IsOnEveryHost ? RestartPolicy.Always : options.RestartPolicy;
        var spec = new JsonObject
        {
            ["runtimeClassName"] = workload.Program?.RuntimeClass ?? RuntimeNames.InProcess,
            ["restartPolicy"] = restart switch { RestartPolicy.OnFailure => "OnFailure", RestartPolicy.Once => "Never", _ => "Always" },
            ["terminationGracePeriodSeconds"] = Seconds(options.StopWithin),
            ["containers"] = new JsonArray(Container()),
        };
        (options as ContainerOptions)?.WriteTo(annotations, spec);
        if (options.Placement.ToAffinity() is { } affinity) spec["affinity"] = affinity;
        if (options.Spread && !workload.IsOnEveryHost)
        {
            annotations["gossip.dev/spread"] = "first";
            spec["topologySpreadConstraints"] = new JsonArray(new JsonObject
            {
                ["maxSkew"] = 1,
                ["topologyKey"] = "kubernetes.io/hostname",
                ["whenUnsatisfiable"] = "ScheduleAnyway",
                ["labelSelector"] = new JsonObject { ["matchLabels"] = new JsonObject { ["app"] = workload.Name } },
            });
        }
        return new JsonObject
        {
            ["metadata"] = new JsonObject { ["labels"] = labels.DeepClone(), ["annotations"] = annotations },
            ["spec"] = spec,
        };
    }

    /// <summary>Without free ports and files it is the text of earlier releases, so an upgrade replaces no replica.</summary>
    string ProgramText()
    {
        if (workload.Options is not ContainerOptions { HasFreePortsOrFiles: true } options) return Container().ToJsonString();
        JsonObject annotations = [];
        var spec = new JsonObject { ["containers"] = new JsonArray(Container()) };
        options.WriteTo(annotations, spec);
        return new JsonArray(annotations, spec).ToJsonString();
    }

    JsonObject Container()
    {
        var container = new JsonObject { ["name"] = workload.Name, ["image"] = workload.Program?.Image ?? workload.Id };
        if (workload.Options.Placement.Requests.ToJson() is { } requests)
            container["resources"] = new JsonObject { ["requests"] = requests };
        (workload.Options as ContainerOptions)?.WriteTo(container);
        return container;
    }

    JsonObject Labels()
    {
        var labels = Json(workload.Options.Labels);
        labels["app"] = workload.Name; // the selector needs it
        return labels;
    }

    static JsonObject Json(IDictionary<string, string> pairs)
    {
        var json = new JsonObject();
        foreach (var (key, value) in pairs.OrderBy(pair => pair.Key, StringComparer.Ordinal)) json[key] = value;
        return json;
    }

    static long Seconds(TimeSpan time) => (long)Math.Ceiling(time.TotalSeconds);

    static JsonObject? Parse(ReadOnlyMemory<byte> json)
    {
        try
        {
            return JsonNode.Parse(json.Span) as JsonObject;
        }
        catch (System.Text.Json.JsonException)
        {
            return null; // somebody else's, and not readable
        }
    }

    static string? TextOf(JsonObject annotations, string name) =>
        annotations[name] is JsonValue value && value.TryGetValue<string>(out var text) ? text : null;

    static ObjectField Field(string path, JsonNode json) => new(path, Encoding.UTF8.GetBytes(json.ToJsonString()));

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Name}: {Text}");
}

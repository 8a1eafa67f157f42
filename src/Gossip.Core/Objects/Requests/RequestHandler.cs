using System.Collections.Immutable;
using System.Text.Json;
using Gossip.Core.Kinds;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Owners;
using Gossip.Core.Tables.Rollouts;
using Gossip.Core.Templates;
using Gossip.Core.Turns;
using Gossip.Core.View;

namespace Gossip.Core.Requests;

/// <summary>
/// Takes users' writes to the tables, and answers when they are durable and this node's views show them. Writes to
/// one name follow one another: each is judged by what the one before it left.
/// </summary>
/// <param name="guard">Extends that order to other nodes. Null where there is no network.</param>
sealed class RequestHandler(
    SlotTable slots, Gangs gangs, CompleteFields complete, ITables tables, IRowWriter writer, WorkloadReader workloads,
    ViewBuilder views, WriteGuard? guard = null) : INodePart
{
    /// <summary>Writes that may wait for others of the same name.</summary>
    const int QueueMax = 256;

    /// <param name="Last">Of an object that an update has ended: what the update made of it.</param>
    readonly record struct Finished(RequestId Id, ObjectName Name, Uid Stored, ObjectView? Last = null);

    /// <summary>The write to a name that is in progress, and those behind it.</summary>
    sealed class NameQueue
    {
        public WriteLocks Locks { get; set; } = WriteLocks.None;
        public Queue<(RequestId Id, Request Request)> Waiting { get; } = [];
    }

    readonly Dictionary<ObjectName, NameQueue> busy = [];
    readonly List<Finished> finished = [];
    readonly Finalizers finalizers = new(slots);
    readonly OwnershipWrites owners = new(slots);

    public ReadOnlySpan<Type> Questions =>
        new[] { typeof(Look), typeof(CheckWrite), typeof(CreateObject), typeof(ReplaceObject), typeof(DeleteObject), typeof(SetPodOwners) };

    public void OnQuestion(RequestId id, Request request, Turn turn)
    {
        if (request is Look look)
        {
            turn.Reply(id, new Seen(look.IsFresh ? views.BuildObjects(turn.Now) : views.Build(turn.Now, look.Scope)));
            return;
        }
        if (request is CheckWrite check)
        {
            var refused = Check(check.Name, check.Fields, slots.Objects.Find(check.Name), null, out var completed);
            turn.Reply(id, refused ?? (Reply)new WriteChecked(completed));
            return;
        }
        if (request is SetPodOwners set && owners.CellsFor(set) is [])
        {
            turn.Reply(id, new WriteChecked());
            return;
        }
        var name = NameOf(request);
        if (busy.TryAdd(name, new NameQueue())) Lock(id, request, turn);
        else if (busy[name].Waiting is { Count: < QueueMax } waiting) waiting.Enqueue((id, request));
        else turn.Reply(id, new Refused(RefusedBecause.Unavailable, $"{QueueMax} writes are already waiting for {name}"));
    }

    /// <summary>
    /// The changes of this turn are in the slots and views: answers those whose writes they were, and goes on with the next.
    /// </summary>
    public void OnSettled(Turn turn)
    {
        if (finished.Count == 0) return;
        var stored = finished.ToArray();
        finished.Clear();
        workloads.Expect(null); // it is in the slots by now
        // The row may be gone again by now: somebody elsewhere deleted it. The write itself held.
        foreach (var (id, name, row, last) in stored)
        {
            var view = slots.Objects.Find(row) is { } now ? ViewBuilder.View(now) : last;
            Respond(id, name, view is null ? new Deleted(name) : new ObjectStored(view), turn);
        }
    }

    void Lock(RequestId id, Request request, Turn turn)
    {
        var name = NameOf(request);
        var isDerivedPod = request is DeleteObject && PodKind.IsOf(name) && !slots.Objects.Every(name).Any()
            && slots.Runs.Find(name.Namespace, name.Name, turn.Monotonic) is not null;
        var hasPrecondition = WriteGuard.HasPrecondition(request);
        if (guard is null || (isDerivedPod && !hasPrecondition)) Begin(id, request, turn);
        else
            guard.Lock(name, hasPrecondition, turn, (locks, later) =>
            {
                busy[name].Locks = locks;
                if (guard.Check(name, request, locks) is { } refused) Respond(id, name, refused, later);
                else Begin(id, request, later);
            });
    }

    /// <summary>Ends the write in progress, and starts the next one to that name.</summary>
    void Respond(RequestId id, ObjectName name, Reply reply, Turn turn)
    {
        var queue = busy[name];
        if (guard is null) turn.Reply(id, reply);
        else guard.Respond(id, name, reply, queue.Locks, turn);
        queue.Locks = WriteLocks.None;
        if (queue.Waiting.TryDequeue(out var next)) Lock(next.Id, next.Request, turn);
        else busy.Remove(name);
    }

    static ObjectName NameOf(Request request) => request switch
    {
        CreateObject create => create.Name,
        ReplaceObject replace => replace.Name,
        DeleteObject delete => delete.Name,
        SetPodOwners set => set.Name,
        _ => throw new InvariantBroken($"no rule for {request.GetType().Name}"),
    };

    void Begin(RequestId id, Request request, Turn turn)
    {
        var refused = request switch
        {
            CreateObject create => Create(id, create, turn),
            ReplaceObject replace => Replace(id, replace, turn),
            SetPodOwners set => EditOwners(id, set.Name, set.Pod.Workload, owners.CellsFor(set), turn),
            _ => Delete(id, (DeleteObject)request, turn),
        };
        if (refused is not null) Respond(id, NameOf(request), refused, turn);
    }

    Reply? Create(RequestId id, CreateObject create, Turn turn)
    {
        if (slots.Objects.Find(create.Name) is not null) return new Refused(RefusedBecause.AlreadyExists, $"{create.Name} already exists");
        if (Check(create.Name, create.Fields, null, create.Template, out var fields) is { } refused) return refused;
        if (create.Parent != Uid.None && tables.Find(create.Parent) is null)
            return new Refused(RefusedBecause.NotFound, $"the namespace {create.Name.Namespace} has been deleted");
        if (owners.Predecessor(create) is { } earlier)
            return owners.Check(earlier, [])
                ?? Replace(id, new ReplaceObject(create.Name, 0, create.Fields) { Template = create.Template }, turn, earlier);
        var parent = create.Parent != Uid.None || create.Name.Namespace.Length == 0 ? create.Parent
            : slots.Objects.Find(new ObjectName(NamespaceKind.Kind, "", create.Name.Namespace))?.Uid ?? Uid.None;
        var isProvisional = create.IsDefault || guard?.CreatesProvisionally(busy[create.Name].Locks) == true;
        var birth = new ObjectBirth(create.Name, create.ApiVersion) { Parent = parent, IsProvisional = isProvisional };
        if (ObjectKinds.WorkloadOf(create.Name) is not null) birth = birth with { IsSinceV3 = true };
        var given = fields.RemoveAll(field => ObjectRules.IsNull(field));
        birth = birth.WithInitialFields(given.Select(field => field.Path));
        List<(string, ReadOnlyMemory<byte>)> cells = [(Fields.Birth, birth.ToBytes()), .. given.Select(field => (field.Path, field.Json))];
        PackedData.Pack(ObjectKinds.Of(create.Name), fields, before: null, cells);
        if (owners.Complete(create, cells) is { } inTheWay) return inTheWay;
        workloads.Expect(create.Template);
        writer.Create(RowKind.Object, [.. cells], turn, Finish(id, create.Name));
        return null;
    }

    /// <param name="continued">A deleted workload that is created again around its pods.</param>
    Reply? Replace(RequestId id, ReplaceObject replace, Turn turn, CatalogObject? continued = null)
    {
        var kind = ObjectKinds.Of(replace.Name);
        if (kind.NeedsConsent) return Guarded(replace.Name);
        // Who is to do something before an object goes says in it that it is done.
        var held = continued ?? slots.Objects.FindEvenTerminating(replace.Name);
        if (held is null) return NotFound(replace.Name);
        if (replace.IfVersion != 0 && replace.IfVersion != held.Version) return Changed(replace.Name, replace.IfVersion);
        if (Check(replace.Name, replace.Fields, held, replace.Template, out var fields) is { } refused) return refused;
        if (continued is null && IsFinalized(held, fields))
        {
            var last = ViewBuilder.View(held) with { Fields = fields.Sort((one, other) => string.CompareOrdinal(one.Path, other.Path)) };
            writer.Remove(held.Uid, turn, (_, _) => finished.Add(new Finished(id, replace.Name, Uid.None, last)));
            return null;
        }
        // A bound claim is shown with annotations that its row lacks, so writing it back would store them.
        if (kind.Role == KindRole.Claim && ViewBuilder.View(held) is var shown && AreSame(shown.Fields, fields))
            return new ObjectStored(shown);
        if (kind.Role == KindRole.Service) fields = [.. fields.Select(field => KeepIfEqual(held, field))];
        var rank = busy[replace.Name].Locks.Rank;
        var cells = Differences(held, fields, rank);
        if (kind is WorkloadKind { IsRolledOut: true }) KeepOldTemplate(held, replace, cells);
        var replicas = WorkloadSpec.ReadReplicas(ObjectRules.Json(replace.Fields, Fields.Replicas));
        cells.AddRange(ScaleChoice.CellsFor(held, replicas, slots, turn.Monotonic));
        if (continued is not null) owners.Continue(continued, fields, cells);
        if (cells.Count == 0) return new ObjectStored(ViewBuilder.View(held));
        var changesDesiredState = cells.Exists(cell => Generations.IsDesiredState(held.Name, cell.Item1));
        if (replace.RaisesGeneration && !changesDesiredState) cells.Add(Generations.RaisingCell);
        PackedData.Pack(kind, fields, held.Row, cells);
        if (replace.KeepsPod && held.Spec?.Template is { } pod && WorkloadSpec.ReadTemplate(PodKind.Kind, fields)?.Template is { } next)
            cells.Add((Fields.Identity, PodKind.IdentityOf(pod.Hash, next.Hash)));
        if (tables.CellToForget(held.Uid, path => ObjectRules.MayForget(held.Name, path), ElementMerge.NamesIn(held)) is { } forgotten)
            cells.Add(forgotten);
        workloads.Expect(replace.Template);
        rank.Edit(held, cells, writer, turn, Finish(id, replace.Name));
        return null;
    }

    static bool AreSame(ImmutableArray<ObjectField> some, ImmutableArray<ObjectField> others) =>
        some.Length == others.Length && some.All(field => ObjectRules.Json(others, field.Path).Span.SequenceEqual(field.Json.Span));

    /// <summary>A Service's ports get their node ports back only now, so the API could not tell that they are as before.</summary>
    static ObjectField KeepIfEqual(CatalogObject held, ObjectField field) =>
        (JsonTexts.TryParse(held.Json(field.Path)), JsonTexts.TryParse(field.Json)) is ({ } stored, { } written)
        && JsonElement.DeepEquals(stored, written) ? field with { Json = held.Json(field.Path) } : field;

    /// <summary>The write removes the last finalizer of a deleted object, and no pod keeps the object either.</summary>
    bool IsFinalized(CatalogObject held, ImmutableArray<ObjectField> fields)
    {
        var left = ObjectRules.Json(fields, Fields.Finalizers).Span;
        var removesLast = held is { IsDeleting: true, HasFinalizers: true } && (left.IsEmpty || left.SequenceEqual("[]"u8));
        return removesLast && !slots.Garbage.IsKeptByPods(held);
    }

    Reply? EditOwners(RequestId id, ObjectName name, Uid workload, List<(string, ReadOnlyMemory<byte>)> cells, Turn turn)
    {
        if (cells.Count == 0) return new WriteChecked();
        if (owners.Check(slots.Objects.Find(workload)!, cells) is { } refused) return refused;
        writer.Edit(workload, [.. cells], turn, Finish(id, name));
        return null;
    }

    /// <summary>All checks of a write's content, which a dry run makes too.</summary>
    /// <param name="held">The object that it replaces; null for a new one.</param>
    /// <param name="completed">The fields with what the node allocates.</param>
    Refused? Check(
        ObjectName name, ImmutableArray<ObjectField> fields, CatalogObject? held, ParsedTemplate? parsed,
        out ImmutableArray<ObjectField> completed)
    {
        completed = fields;
        if ((ObjectRules.Check(name, fields, gangs, parsed) ?? SecondDefault(name, fields)) is { } refused) return refused;
        if (guard?.CheckSize(name, fields, held) is { } unreadable) return unreadable;
        foreach (var fixedField in ObjectKinds.Of(name).FixedFields)
            if (held is not null && !held.Json(fixedField).Span.SequenceEqual(ObjectRules.Json(fields, fixedField).Span))
                return new Refused(
                    RefusedBecause.Invalid, $"{fixedField}: cannot be changed: delete the object and create it again", fixedField);
        return complete(name, fields, held, out completed);
    }

    /// <summary>The cells to write so that the object has these fields and no others; null for those that go.</summary>
    static List<(string, ReadOnlyMemory<byte>)> Differences(CatalogObject held, ImmutableArray<ObjectField> fields, WriteRank rank)
    {
        var left = new Dictionary<string, ReadOnlyMemory<byte>>(StringComparer.Ordinal);
        foreach (var cell in held.Row)
            if (!ObjectRules.IsReserved(cell.Field) && held.ValueOf(cell) is { IsEmpty: false } value) left.Add(cell.Field, value);
        List<(string, ReadOnlyMemory<byte>)> cells = [];
        foreach (var field in fields)
            if (!ObjectRules.IsNull(field) && !(left.Remove(field.Path, out var json) && json.Span.SequenceEqual(field.Json.Span)))
                cells.Add((field.Path, field.Json));
        foreach (var gone in left.Keys.Order(StringComparer.Ordinal)) cells.Add((gone, default));
        foreach (var (field, value) in cells.ToArray()) cells.AddRange(ElementMerge.CellsFor(held, field, value, !rank.Yields));
        return cells;
    }

    /// <summary>Which of two would be a guess. Two partitions may still each make one: then the smaller counts.</summary>
    Refused? SecondDefault(ObjectName name, ImmutableArray<ObjectField> fields) =>
        ObjectKinds.Of(name).ClaimsDefault(path => ObjectRules.Json(fields, path)) && slots.DefaultClassBesides(name.Name) is { } other
            ? new Refused(RefusedBecause.Invalid, $"globalDefault: {other.Name} is the default already", "globalDefault")
            : null;

    /// <summary>Its pods go on until new ones have taken their places, and the user may go back.</summary>
    static void KeepOldTemplate(CatalogObject held, ReplaceObject replace, List<(string, ReadOnlyMemory<byte>)> cells)
    {
        ReadOnlyMemory<byte> Read(string path) => ObjectRules.Json(replace.Fields, path);
        var json = Read(Fields.Template);
        if (held.Json(Fields.Template).Span.SequenceEqual(json.Span)) return;
        if ((replace.Template ?? WorkloadSpec.ReadTemplate(replace.Name.Kind, replace.Fields))?.Template is { } next)
            cells.AddRange(Revisions.Change(held, next, json, RolloutRules.HistoryOf(Read)));
    }

    Reply? Delete(RequestId id, DeleteObject delete, Turn turn)
    {
        if (ObjectKinds.Of(delete.Name).NeedsConsent) return Guarded(delete.Name);
        if (delete.Grace == TimeSpan.Zero && PodKind.IsOf(delete.Name)) ReleaseLostRuns(delete.Name, turn);
        var every = slots.Objects.Every(delete.Name).Where(found => delete.Only == Uid.None || delete.Only == found.Uid).ToArray();
        if (every.All(found => found.IsDeleting) && owners.PodsOfReplicaSet(delete.Name) is [_, ..] pods)
            return DeleteReplicaSet(id, delete, pods, turn);
        if (every.Length == 0) return PodKind.IsOf(delete.Name) ? DeleteDerived(id, delete, turn) : NotFound(delete.Name);
        if (delete.IfVersion != 0 && every.All(found => found.Version != delete.IfVersion)) return Changed(delete.Name, delete.IfVersion);
        var concerned = every.Where(found => found.Deletion is not { } begun || delete.Grace < begun.Grace).ToArray();
        if (concerned.Length == 0) return new Deleted(delete.Name);
        foreach (var found in delete.Orphans ? concerned : [])
            if (PodOwnership.CellsAtDeletion(found, orphans: true) is [_, ..] cells && owners.Check(found, cells) is { } refused)
                return refused;
        var left = concerned.Length;
        void Then(Uid row, Turn later)
        {
            if (--left == 0) finished.Add(new Finished(id, delete.Name, Uid.None));
        }
        foreach (var found in concerned)
        {
            var waitsFor = found.IsDeleting ? found.Finalizers : finalizers.AtDeletion(found, delete.InForeground, turn.Monotonic);
            ObjectEnd.Begin(found, delete.Grace, writer, turn, Then, waitsFor, slots.Ownership.CellsAtDeletion(found, delete.Orphans));
        }
        return null;
    }

    /// <summary>As in Kubernetes, whoever deletes a pod by force declares that it does not run any more.</summary>
    void ReleaseLostRuns(ObjectName pod, Turn turn)
    {
        if (slots.Runs.Find(pod.Namespace, pod.Name, turn.Monotonic) is not var (slot, _, _)) return;
        foreach (var lost in slots.Locks.InDoubtFor(slot, turn.Monotonic)) writer.Remove(lost.Uid, turn);
    }

    /// <summary>What an orphaned Deployment leaves has no row: it is only its pods.</summary>
    Reply? DeleteReplicaSet(RequestId id, DeleteObject delete, Slot[] pods, Turn turn)
    {
        var workload = slots.Objects.Find(pods[0].Id.Workload)!;
        var orphaned = pods.Where(slot => slot.Id.Workload == workload.Uid)
            .Select(slot => slot.Ownership! with { Control = PodControl.None });
        if (delete.Orphans) return EditOwners(id, delete.Name, workload.Uid, [PodOwnership.CellWith(workload, orphaned)], turn);
        var left = pods.Length;
        void Then(Uid row, Turn later)
        {
            if (--left == 0) finished.Add(new Finished(id, delete.Name, Uid.None));
        }
        foreach (var slot in pods) RunEnds.Remove(slot, tables, writer, turn, Then, delete.Grace);
        return null;
    }

    /// <summary>Its workload still wants it: the next epoch is to be another pod, on whatever node wins it.</summary>
    Reply? DeleteDerived(RequestId id, DeleteObject delete, Turn turn)
    {
        if (slots.Runs.Find(delete.Name.Namespace, delete.Name.Name, turn.Monotonic) is not var (slot, placement, _))
            return DeletePredecessor(id, delete, turn);
        var run = placement?.Run.Epoch ?? slot.NextEpoch;
        if (slot.IsDesired && placement is not null && !slot.Counts(placement)) return DeleteEnding(id, delete, slot, run, turn);
        if (!slot.IsDesired && delete.Grace is null) return new Deleted(delete.Name);
        if (slot.Ownership is { Control: PodControl.None })
        {
            RunEnds.Remove(slot, tables, writer, turn, (_, _) => finished.Add(new Finished(id, delete.Name, Uid.None)), delete.Grace);
            return null;
        }
        RunEnds.End(
            slot, run, RunEnd.Deleted, slots.Runs, tables, writer, turn, (_, _) => finished.Add(new Finished(id, delete.Name, Uid.None)),
            delete.Grace);
        return null;
    }

    /// <summary>A run of an earlier template or workload, whose name another slot has taken.</summary>
    Reply? DeletePredecessor(RequestId id, DeleteObject delete, Turn turn)
    {
        if (PodName.SplitEnding(delete.Name.Name) is not var (name, epoch) || slots.Find(delete.Name.Namespace, name) is not { } next)
            return NotFound(delete.Name);
        var slot = slots.Objects.Every(next.Workload).SelectMany(workload => workload.Slots)
            .Where(one => one.Name == name && one.Admissions.Any(held => held.Run.Epoch == epoch)).MinBy(one => one.IsDesired);
        return slot is null ? NotFound(delete.Name) : DeleteEnding(id, delete, slot, epoch, turn);
    }

    /// <summary>A run that is terminating already can be given less time.</summary>
    Reply? DeleteEnding(RequestId id, DeleteObject delete, Slot slot, Epoch epoch, Turn turn)
    {
        // Its grace is kept with the minimum epoch, which would end an earlier run too.
        if (slot.IsDesired && slots.Runs.Active(slot).Any(other => other.Run.Epoch < epoch)) return new Deleted(delete.Name);
        if (PodJudge.IsOver(slot, epoch) && !(delete.Grace < (slot.Facts?.GraceOf(epoch) ?? slot.Template.TerminationGrace)))
            return new Deleted(delete.Name);
        RunEnds.Raise(
            slot, Epoch.Max(slot.LeastEpoch, epoch.Next), slot.LeastBecause, tables, writer, turn,
            (_, _) => finished.Add(new Finished(id, delete.Name, Uid.None)), delete.Grace);
        return null;
    }

    WriteDone Finish(RequestId id, ObjectName name) => (row, _) => finished.Add(new Finished(id, name, row));

    static Refused Guarded(ObjectName name) =>
        new(RefusedBecause.Invalid, $"{name} can only be changed with: gossip voters add|remove NODE");

    static Refused Changed(ObjectName name, ulong since) =>
        new(RefusedBecause.Conflict, $"{name} has changed since version {since}: read it again");

    static Refused NotFound(ObjectName name) => new(RefusedBecause.NotFound, $"{name} not found");
}

using System.Collections;
using System.Runtime.CompilerServices;
using Gossip.Core.Primitives;

namespace Gossip.Core.Tables;

/// <summary>The admissions of one pod. Nearly every pod has exactly one, which needs no array. Immutable.</summary>
[CollectionBuilder(typeof(AdmissionList), nameof(Of))]
readonly record struct AdmissionList : IReadOnlyList<Admission>
{
    /// <summary>Null, one admission, or an array of several.</summary>
    readonly object? items;

    AdmissionList(object items) => this.items = items;

    public int Count => items switch
    {
        null => 0,
        Admission => 1,
        _ => ((Admission[])items).Length,
    };

    public bool IsEmpty => items is null;

    public Admission this[int index] => index == 0 && items is Admission only ? only : (items as Admission[] ?? [])[index];

    public static AdmissionList Of(ReadOnlySpan<Admission> admissions) => admissions switch
    {
        [] => default,
        [var only] => new(only),
        _ => new(admissions.ToArray()),
    };

    public AdmissionList Insert(int index, Admission admission) =>
        IsEmpty ? new(admission) : [.. this.Take(index), admission, .. this.Skip(index)];

    public AdmissionList Remove(Uid uid) => items switch
    {
        Admission[] several => Without(several, uid),
        Admission only when only.Uid == uid => default,
        _ => this,
    };

    static AdmissionList Without(Admission[] several, Uid uid) => Of(Array.FindAll(several, admission => admission.Uid != uid));

    // LINQ's methods of these names would box the list and its enumerator.

    public Admission? FirstOrDefault(Func<Admission, bool> matches)
    {
        foreach (var admission in this)
            if (matches(admission)) return admission;
        return null;
    }

    public bool Any(Func<Admission, bool> matches) => FirstOrDefault(matches) is not null;

    public Enumerator GetEnumerator() => new(this);

    IEnumerator<Admission> IEnumerable<Admission>.GetEnumerator()
    {
        foreach (var admission in this) yield return admission;
    }

    IEnumerator IEnumerable.GetEnumerator() => ((IEnumerable<Admission>)this).GetEnumerator();

    public struct Enumerator(AdmissionList list)
    {
        int index = -1;

        public readonly Admission Current => list[index];

        public bool MoveNext() => ++index < list.Count;
    }
}

using System.Collections;
using System.Reflection;
using System.Text;
using ActorCluster.Serialization;

namespace ActorCluster.Workflows;

// Decides which changes a replay can lack, because they belong to caches, buffers or clients.
sealed partial class ChangeRecorder
{
    /// <summary>Returns the innermost object that holds a difference in a private field, or null.</summary>
    static ObjectCopy? PrivateOwnerOf(Difference difference) =>
        RouteOf(difference).FindLast(hop => hop.Owner.Variable is null && hop.Key is FieldInfo field && WatchedType.IsPrivate(field)).Owner;

    /// <summary>Appending to a list is no way to fill a cache.</summary>
    static bool FillsEmptySlot(Difference difference) => difference.Before == Slot.Absent
        ? difference.Owner.Value is IDictionary
        : difference.Before is null || difference.Before.Equals(CodecCatalog.DefaultOf(difference.Before.GetType()));

    static bool IsData(object? value)
    {
        try
        {
            if (value is not null) Payload.Serializer.Write(value.GetType(), value);
            return true;
        }
        catch (NotSupportedException)
        {
            return false;
        }
    }

    void DoubtPrivateState(Difference client)
    {
        if (client.Owner.Value is Workflow && watch.Main.Indirect is not null) return; // That watch records the workflow's fields.
        var reason = $"The history does not record the private fields of {TypeNames.Display(client.Owner.Value.GetType())}, which may be a client.";
        watch.AddDoubt([RootOf(client.Owner).Variable!.Name], reason);
    }

    /// <summary>
    /// Release 0.5.0 has ignored the fields that still have their first values, so a text or a large value in one is only a doubt: it is probably
    /// a buffer or a cache. Returns the error that remains, or null.
    /// </summary>
    Exception? RecordWithoutBuffers(ObjectCopy root, List<Difference> differences, Exception error, ulong batch)
    {
        var variable = _operation.Variables.First(root.Variable!.Is);
        if (!variable.IsInitial && !watch.IsIndirect) return error;
        if (differences.RemoveAll(difference => difference.Owner.Value is StringBuilder) > 0)
        {
            watch.AddDoubt([variable.Name], "The history does not record the text of a StringBuilder.");
            return TryAdd(differences, batch) is { } other ? RecordWithoutBuffers(root, differences, other, batch) : null;
        }

        if (watch.IsIndirect || !WorkflowLimits.IsTooLarge(error)) return error;
        watch.DropCache(variable.Name);
        watch.Changed.Add(variable.Name);

        // A replay lacks the cached objects, so no later path may lead through them.
        foreach (var difference in differences)
        {
            var cached = difference.Key is FieldInfo ? snapshot.CopyOf(difference.After) : difference.Owner;
            if (cached is not null && (cached.IsNew || cached == difference.Owner)) cached.IsIgnored = true;
        }

        return null;
    }

    /// <summary>As in a <c>[ReadOnly]</c> call, private fields are a cache if the public members are the same without their changes.</summary>
    bool TryDropCache(ObjectCopy owner, List<Difference> differences)
    {
        var type = owner.Value.GetType();

        // In data, a private queue or text may be all that a method returns. In a library's helper, it is a pool.
        if (!differences.TrueForAll(FillsEmptySlot) && IsData(InControl(RouteTo(owner)[..1])?.Value)) return false;
        if (InControl(RouteTo(owner))?.Value is not { } unchanged || unchanged.GetType() != type) return false;
        var fields = differences.Select(difference => (FieldInfo)RouteOf(difference).Find(hop => hop.Owner == owner).Key).Distinct().ToList();
        var reverted = ObjectCopy.Clone(owner.Value);
        foreach (var field in fields) field.SetValue(reverted, field.GetValue(unchanged));

        // An object whose public members cannot be stored, such as a library's parser, has nothing to compare.
        var isComparable = fields.Exists(WatchedType.IsShown) || Payload.Serializer.HaveSamePublicMembers(type, reverted, reverted);
        if (isComparable && !Payload.Serializer.HaveSamePublicMembers(type, reverted, ObjectCopy.Clone(owner.Value))) return false;

        // A replay lacks the cached objects, so no later path may lead through them.
        foreach (var difference in differences)
        {
            if (snapshot.CopyOf(difference.After) is { } cached && (cached.IsNew || difference.Key is null)) cached.IsIgnored = true;
        }

        Cache = $"{TypeNames.Display(type)}.{CompilerNames.SourceName(fields[0])}";
        return true;
    }
}

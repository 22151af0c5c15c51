using ActorCluster.Generator.RoundTrip;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace ActorCluster.Generator.Misuse.Delegates;

/// <summary>Recognizes the members that work only in a turn. Grain calls, <c>StartTimer</c> and <c>DeactivateOnIdle</c> work anywhere.</summary>
static class TurnMembers
{
    static readonly HashSet<string> OfGrain =
    [
        "State", "History", "Raise", "Send", "Remind", "RemindAt", "RemindEvery", "RemindByCalendar", "CancelReminder", "Publish", "Subscribe",
        "Unsubscribe", "DeleteState", "KeepChanges", "UseStorageReserve", "RunInBackground", "WaitUntilAsync",
    ];

    /// <summary>Returns the name of the first such member that some operations use, or null.</summary>
    public static string? FirstIn(IEnumerable<IOperation> operations) => operations.Select(NameOf).FirstOrDefault(name => name is not null);

    static string? NameOf(IOperation use) => use switch
    {
        IInvocationOperation call => NameOf(call.TargetMethod, call.Instance),
        IMemberReferenceOperation reference => NameOf(reference.Member, reference.Instance),
        IForEachLoopOperation { Collection: IConversionOperation { Operand.Type: { } type } } when GrainSymbols.IsDurableCollection(type) =>
            "a durable collection",
        _ => null,
    };

    static string? NameOf(ISymbol member, IOperation? instance)
    {
        if (instance?.Type is not { } type) return null;
        if (GrainCode.IsThis(instance)) return StateChanges.IsInherited(member) && OfGrain.Contains(member.Name) ? member.Name : null;
        if (GrainSymbols.IsDurableCollection(type)) return "a durable collection";
        var notifies = type.TypeKind == TypeKind.Interface
            ? member.ContainingType.TypeKind == TypeKind.Interface && SymbolRules.IsAssignableTo(type, "ActorCluster.IGrainObserver")
                && !GrainSymbols.IsReference(type)
            : type.Name == "ObserverManager" && StateChanges.IsInherited(type) && member.Name.StartsWith("Notify", StringComparison.Ordinal);
        return notifies ? "an observer" : null;
    }
}

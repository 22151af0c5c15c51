using System.Reflection;
using System.Text.RegularExpressions;

namespace ActorCluster.Serialization;

/// <summary>
/// Verifies the fields that are not stored because of their type, such as a regular expression or a delegate. The code that creates an object must
/// give each of them a value that is as good as the earlier one.
/// </summary>
static class RebuiltFields
{
    const BindingFlags Declared = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    static readonly TypeCache<FieldInfo[]> Known = new(Find);

    static readonly Type[] Locks = [typeof(Lock), typeof(SemaphoreSlim), typeof(ReaderWriterLockSlim), typeof(Mutex), typeof(SpinLock)];

    /// <summary>Returns the fields that only <see cref="TypeRules.IsInfrastructure"/> excludes, and that are not filled on first use.</summary>
    public static FieldInfo[] Of(Type type) => Known.Of(type);

    /// <summary>Returns whether every copy of an object is known to have a field's value, so that it needs no verification.</summary>
    public static bool IsAlwaysRestored(FieldInfo field, object? prototype) =>
        Locks.Contains(field.FieldType) && prototype is not null && field.GetValue(prototype) is not null;

    public static string WhyLost(FieldInfo field)
    {
        var remedy = field.FieldType.IsEnum ? "Add [JsonInclude] to store it"
            : field.FieldType.IsAssignableTo(typeof(Regex)) ? "Store its pattern instead, and create the Regex from that in a property"
            : "Store the data that it stands for, or create it in an initializer";
        return $"a {TypeNames.Display(field.FieldType)} is not stored, and no constructor restores this value. {remedy}, "
            + "or add [JsonIgnore] if the value need not survive.";
    }

    /// <summary>Returns whether an instance of a type that <see cref="TypeRules.IsInfrastructure"/> covers is as good as another.</summary>
    public static bool IsRestored(object? original, object? copy) => original switch
    {
        null => true,
        Regex regex => copy is Regex other
            && (regex.ToString(), regex.Options, regex.MatchTimeout) == (other.ToString(), other.Options, other.MatchTimeout),
        Enum => original.Equals(copy),
        CancellationToken token => !token.CanBeCanceled
            || (copy is CancellationToken { CanBeCanceled: true } other && token.IsCancellationRequested == other.IsCancellationRequested),
        CancellationTokenSource source => source.IsCancellationRequested == (copy as CancellationTokenSource)?.IsCancellationRequested,
        ManualResetEventSlim signal => signal.IsSet == (copy as ManualResetEventSlim)?.IsSet,
        CountdownEvent countdown => countdown.CurrentCount == (copy as CountdownEvent)?.CurrentCount,
        _ => copy is not null,
    };

    /// <summary>Returns whether a delegate runs the same code with the same captured scalars.</summary>
    public static bool IsSameFunction(Delegate original, Delegate? copy) =>
        original.Method == copy?.Method && CapturedBy(original).SequenceEqual(CapturedBy(copy));

    /// <summary>Returns whether the factory of a <see cref="Lazy{T}"/> that has not run yet holds no scalars that the copy lacks.</summary>
    public static bool HasSameInputs(object lazy, object copy) => CapturedBy(FactoryOf(lazy)).ToList() is var captured
        && (captured.Count == 0 || FactoryOf(copy) is not { } factory || captured.SequenceEqual(CapturedBy(factory)));

    static Delegate? FactoryOf(object lazy) => MemberDiscovery.FieldsOf(lazy.GetType())
        .FirstOrDefault(field => TypeRules.Is(field.FieldType, typeof(Func<>)))?.GetValue(lazy) as Delegate;

    static IEnumerable<object?> CapturedBy(Delegate? function) => function?.Target is { } closure && CompilerNames.IsClosure(closure.GetType())
        ? closure.GetType().GetFields().Where(field => TypeRules.IsPlainValue(field.FieldType)).Select(field => field.GetValue(closure))
        : [];

    static FieldInfo[] Find(Type type)
    {
        var fields = MemberDiscovery.FieldsOf(type).ToList();
        var found = fields.FindAll(field => TypeRules.IsInfrastructure(field.FieldType) && !TypeRules.IsFramework(field.DeclaringType!));
        return found.Count == 0 || LibraryContracts.Covers(type)
            ? []
            : [.. found.Except(MemberDiscovery.DataFields(type)).Except(ExcludedFields.ByDeclaration(type)).Where(one => !IsCache(one, fields))];
    }

    /// <summary>A method that takes arguments and returns nothing gives the field a value, instead of using it.</summary>
    static bool IsCache(FieldInfo field, List<FieldInfo> fields) => field is { IsInitOnly: false, FieldType.IsValueType: false }
        && Array.Exists(field.DeclaringType!.GetMethods(Declared), method => (method.ReturnType != typeof(void) || method.GetParameters() is [])
            && new FieldUsage(method, fields) is var usage && (usage.Filled == field || usage.Referenced.Contains(field))
            && !FieldUsage.IsAssignedOutside(method, field));
}

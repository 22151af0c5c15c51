using System.Collections;
using System.Collections.Concurrent;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization;
using ActorCluster.Grains.Turns;
using ActorCluster.Indexes;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Serialization;

namespace ActorCluster.Grains.Features.Queries;

/// <summary>Reads a value from a state by a path such as <c>info.labels.zone</c>. Each step is a property, a field or a dictionary key.</summary>
sealed class StatePath
{
    const int MaxSteps = 16;

    static readonly ConcurrentDictionary<Type, GrainIndexColumn> Columns = new();

    readonly List<Func<object, object?>> _steps = [];

    /// <exception cref="FormatException">The type has no such path.</exception>
    public StatePath(Type type, string path)
    {
        var names = path.Split('.');
        if (names.Length > MaxSteps) throw new FormatException($"a path in the filter has {names.Length} properties; the limit is {MaxSteps}");
        foreach (var name in names)
        {
            (type, var step) = StepOf(type, name);
            type = Nullable.GetUnderlyingType(type) ?? type;
            _steps.Add(step);
        }

        Column = IndexEncoding.TypeOf(type) is null ? null : new(Columns.GetOrAdd(type, ColumnOf)) { Path = path };
    }

    /// <summary>Gets the value's type, or null if the value is an object or a collection.</summary>
    public GrainIndexColumn? Column { get; }

    /// <summary>Compares names without regard to case and underscores, so that the usual JSON and protobuf spellings work.</summary>
    public static bool AreSame(string a, string b) =>
        a.Replace("_", "", StringComparison.Ordinal).Equals(b.Replace("_", "", StringComparison.Ordinal), StringComparison.OrdinalIgnoreCase);

    /// <summary>Returns the value, or null if any step is null. Getters are application code, and may throw.</summary>
    public object? Read(object state) => _steps.Aggregate((object?)state, static (owner, step) => owner is null ? null : step(owner));

    /// <summary>Describes a type as an index does, so that a scan accepts the same values.</summary>
    static GrainIndexColumn ColumnOf(Type type) => new IndexColumn(typeof(StrongBox<>).MakeGenericType(type), nameof(StrongBox<>.Value)).Definition;

    static (Type Type, Func<object, object?> Read) StepOf(Type type, string name)
    {
        Type[] types = [type, .. type.GetInterfaces()];
        if (name != nameof(IDictionary.Count) && Array.Find(types, IsTextDictionary) is { } dictionary)
            return (dictionary.GenericTypeArguments[1], owner => ((IDictionary)owner).Contains(name) ? ((IDictionary)owner)[name] : null);

        var members = types.SelectMany(MembersOf).ToList();
        var found = members.Find(member => member.Name == name)
            ?? members.Find(member => PinnedNames.Of(member) == name)
            ?? members.Find(member => AreSame(member.Name, name) || member.GetCustomAttribute<JsonPropertyNameAttribute>()?.Name == name);
        return found switch
        {
            PropertyInfo property => (property.PropertyType, property.GetValue),
            FieldInfo field => (field.FieldType, field.GetValue),
            _ => throw new FormatException(
                $"{type.Name} has no property '{Printable.Of(name)}'; expected one of {string.Join(", ", members.Select(m => m.Name).Distinct())}"),
        };
    }

    static IEnumerable<MemberInfo> MembersOf(Type type) => type.GetMembers(BindingFlags.Instance | BindingFlags.Public)
        .Where(member => member is FieldInfo
            || (member is PropertyInfo { GetMethod.IsPublic: true } property && property.GetIndexParameters().Length == 0));

    static bool IsTextDictionary(Type type) => type.GenericTypeArguments is [var key, _] && key == typeof(string)
        && (type.GetGenericTypeDefinition() == typeof(IDictionary<,>) || type.GetGenericTypeDefinition() == typeof(IReadOnlyDictionary<,>));
}

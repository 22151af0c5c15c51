using System.Globalization;
using System.Reflection;
using ActorCluster.Indexes;
using ActorCluster.Protocol.Grains;
using ActorCluster.Serialization;
using Google.Protobuf.Reflection;

namespace ActorCluster.Grains.Turns;

/// <summary>Reads one indexed property from a state.</summary>
sealed class IndexColumn
{
    const BindingFlags Visible = BindingFlags.Instance | BindingFlags.Public;

    readonly List<Func<object, object?>> _getters = [];

    /// <exception cref="ArgumentException">The path does not lead to a stored value that can be indexed.</exception>
    public IndexColumn(Type state, string path)
    {
        var type = state;
        foreach (var name in path.Split('.'))
        {
            var member = Array.Find(type.GetMembers(Visible), m => m.Name == name && IsReadable(m))
                ?? throw Invalid($"{TypeNames.Display(type)} has no public property or field '{name}'");
            if (MemberDiscovery.IsIgnored(member) && member is not PropertyInfo { CanWrite: false })
                throw Invalid($"'{name}' is excluded from the stored state");
            (type, var getter) = member is PropertyInfo property
                ? (property.PropertyType, Accessors.Getter(property.GetMethod!))
                : (((FieldInfo)member).FieldType, Accessors.Getter((FieldInfo)member));
            type = Nullable.GetUnderlyingType(type) ?? type;
            _getters.Add(getter);
        }

        var indexedAs = IndexEncoding.TypeOf(type)
            ?? throw Invalid($"its type is {TypeNames.Display(type)}; expected a string, a number, a bool, an enum, a Guid, a date or a time");
        Definition = new GrainIndexColumn { Path = path, Type = indexedAs, Members = { type.IsEnum ? MembersOf(type) : [] } };

        ArgumentException Invalid(string reason) => new($"'{path}' of {TypeNames.Display(state)} cannot be indexed: {reason}.");
    }

    public GrainIndexColumn Definition { get; }

    /// <summary>Returns the property's value, or null if the path leads through null.</summary>
    public object? ValueOf(object? state)
    {
        foreach (var getter in _getters) state = state is null ? null : getter(state);
        return state;
    }

    static bool IsReadable(MemberInfo member) =>
        member is FieldInfo || (member is PropertyInfo { GetMethod.IsPublic: true } property && property.GetIndexParameters().Length == 0);

    /// <summary>The members of a protobuf enum also have their names from the .proto file, which the JSON of a state shows.</summary>
    static IEnumerable<GrainIndexEnumMember> MembersOf(Type type) =>
        from member in type.GetFields(BindingFlags.Static | BindingFlags.Public).OrderBy(f => f.Name, StringComparer.Ordinal)
        let number = Convert.ToDecimal(member.GetRawConstantValue(), CultureInfo.InvariantCulture)
        where number <= long.MaxValue
        from name in new[] { member.Name, member.GetCustomAttribute<OriginalNameAttribute>()?.Name ?? member.Name }.Distinct()
        select new GrainIndexEnumMember { Name = name, Number = (long)number };
}

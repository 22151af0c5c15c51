using System.Reflection;
using System.Runtime.CompilerServices;

namespace ActorCluster.Serialization;

/// <summary>Relates a private field to the properties that can hold its value in some version, for <see cref="FieldLocations"/>.</summary>
/// <param name="members">The members of a type.</param>
/// <param name="fields">Its fields.</param>
/// <param name="purpose">What its values are serialized for.</param>
sealed class FieldViews(List<StoredMember> members, List<FieldInfo> fields, Purpose purpose)
{
    /// <summary>Returns whether a field has the name of a property, as <c>_items</c> has that of <c>Items</c>.</summary>
    public static bool AreNamesakes(FieldInfo field, MemberInfo property) =>
        MemberDiscovery.Stem(field).Equals(property.Name, StringComparison.OrdinalIgnoreCase);

    /// <summary>Returns whether the JSON of a property can be read as the value of a field.</summary>
    public static bool Resembles(Type field, Type property)
    {
        if (field == property || (Nullable.GetUnderlyingType(field) ?? field).IsAssignableTo(property)) return true;
        if (field == typeof(string) || property == typeof(string) || IsDictionary(field) != IsDictionary(property)) return false;
        return ElementOf(field) is { } element && element == ElementOf(property);

        static Type? ElementOf(Type type) => TypeRules.ArgumentsOf(type, typeof(IEnumerable<>))?[0];

        static bool IsDictionary(Type type) =>
            (TypeRules.ArgumentsOf(type, typeof(IReadOnlyDictionary<,>)) ?? TypeRules.ArgumentsOf(type, typeof(IDictionary<,>))) is not null;
    }

    /// <summary>Decides from which property the member of a field is read if the data lacks it, and whether it needs a note.</summary>
    public void Link(StoredMember member, FieldInfo field)
    {
        var views = members.FindAll(other => HasOwnGetter(other) && Resembles(member.Type, other.Type));
        var namesake = views.Find(view => AreNamesakes(field, view.Source!));
        var hasSetter = namesake is { HasCustomSetter: true, Set: not null };
        if (!field.IsPublic && namesake is not null && !hasSetter && !MayComputeWithout(namesake, member)) member.FallbackName = namesake.Name;

        // Other programs read messages and items, and their hashes identify calls, so only a state has these notes.
        if (purpose != Purpose.State || TypeRules.IsFramework(field.DeclaringType!)) return;
        var isObvious = namesake == member && !views.Exists(view => view != member && GetterOf(view).Read.Contains(field));
        member.NotesField = member.IsHidden ? hasSetter : HasOwnGetter(member) && !isObvious;
    }

    static bool HasOwnGetter(StoredMember member) =>
        member.Source is PropertyInfo { GetMethod: { } getter } && !getter.IsDefined(typeof(CompilerGeneratedAttribute));

    /// <summary>Returns whether a property can have a value while its field has none. <see cref="EditedGetters"/> then checks that value.</summary>
    bool MayComputeWithout(StoredMember property, StoredMember member)
    {
        var mayBeOmitted = !member.IsUnconditional || purpose == Purpose.TableItem;
        if (mayBeOmitted && !(member.IsHidden && GetterOf(property).Read.Contains(member.Field!))) return true;
        return Nullable.GetUnderlyingType(member.Type) == property.Type || GetterOf(property).Cache == member.Field;
    }

    FieldUsage GetterOf(StoredMember property) => new(((PropertyInfo)property.Source!).GetMethod, fields);
}

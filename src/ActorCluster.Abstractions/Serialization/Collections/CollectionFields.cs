using System.Collections;
using System.Reflection;

namespace ActorCluster.Serialization;

/// <summary>The fields that an application's collection class declares. Only its elements are stored, so adding them must restore these.</summary>
sealed class CollectionFields
{
    static readonly TypeCache<CollectionFields> Known = new(static type => new CollectionFields(type));

    readonly FieldInfo[] _members;

    /// <summary>The private collections, which may hold the elements or an index of them in an order of their own.</summary>
    readonly FieldInfo[] _collections;

    CollectionFields(Type type)
    {
        var fields = MemberDiscovery.DataFields(type).Where(field => !TypeRules.IsFramework(field.DeclaringType!)).ToList();
        var storesElementsItself = !TypeRules.Hierarchy(type).Any(TypeRules.IsFramework);
        if (storesElementsItself) fields.RemoveAll(field => IsBookkeeping(field, type));
        _collections = [.. fields.Where(IsPrivateCollection)];
        _members = [.. fields.Except(_collections)];
    }

    public static CollectionFields Of(Type type) => Known.Of(type);

    /// <summary>Returns whether the class has members that one of its base classes lacks.</summary>
    public bool AddsMembersTo(Type declared) => Array.Exists(_members, field => !field.DeclaringType!.IsAssignableFrom(declared));

    /// <summary>Returns the path of a field that a rebuilt collection has not restored, or null.</summary>
    public string? FindDifference(object original, object copy)
    {
        foreach (var field in _collections)
        {
            if (!FieldComparer.HaveSameElements((IEnumerable?)field.GetValue(original), (IEnumerable?)field.GetValue(copy)))
                return $".{CompilerNames.SourceName(field)}";
        }

        return (_members.Length == 0 ? null : FieldComparer.FindDifference(_members, original, copy)) ?? FieldComparer.FindUnrestored(original, copy);
    }

    static bool IsPrivateCollection(FieldInfo field) =>
        IsPrivate(field) && field.FieldType != typeof(string) && field.FieldType.IsAssignableTo(typeof(IEnumerable));

    static bool IsPrivate(FieldInfo field) => !field.IsPublic && (!CompilerNames.IsGenerated(field) || CompilerNames.IsCapturedParameter(field));

    /// <summary>A buffer has spare capacity, and a counter that no property shows only invalidates enumerators.</summary>
    static bool IsBookkeeping(FieldInfo field, Type type)
    {
        if (!IsPrivate(field) || !(field.FieldType.IsArray || MemberDiscovery.Stem(field) == "version")) return false;
        return !MemberDiscovery.PropertiesOf(type).Any(
            property => property.GetMethod?.IsPublic == true && new FieldUsage(property.GetMethod, [field]).Returned == field);
    }
}

namespace ActorCluster.Serialization;

/// <summary>
/// The names of the properties that record what plain JSON cannot express. A reader that does not know them ignores them. They contain a tilde, which
/// no C# name contains; a leading dollar sign would make System.Text.Json reject objects of polymorphic types.
/// </summary>
static class Metadata
{
    /// <summary>The property that names the type of an object, if it is not the declared type.</summary>
    public const string Type = "~type";

    /// <summary>The property that numbers an object that occurs more than once. Each occurrence is written in full.</summary>
    public const string Shared = "~shared";

    /// <summary>The property that names the static field of its own type that holds an object.</summary>
    public const string Instance = "~instance";

    /// <summary>
    /// The suffix of the property that describes values that have no properties of their own, next to the member that holds them: <c>"Tags~notes":
    /// {"": {"comparer": "OrdinalIgnoreCase"}}</c>. The keys are JSON pointers relative to the member.
    /// </summary>
    public const string NotesSuffix = "~notes";

    /// <summary>The note that names the type of a value in an <c>object</c> member.</summary>
    public const string TypeNote = "type";

    /// <summary>The note that names the private field whose value a property holds.</summary>
    public const string FieldNote = "field";

    /// <summary>The note that names the case of a union.</summary>
    public const string CaseNote = "case";

    /// <summary>The note that names the collection class behind an interface.</summary>
    public const string CollectionNote = "collection";

    /// <summary>The note that names the comparer of a collection.</summary>
    public const string ComparerNote = "comparer";

    /// <summary>The note that names the comparer of an immutable dictionary's values.</summary>
    public const string ValueComparerNote = "valueComparer";

    /// <summary>The note that numbers a collection or a byte array that occurs more than once.</summary>
    public const string SharedNote = "shared";

    /// <summary>The note that marks a read-only wrapper around a shared collection.</summary>
    public const string ViewNote = "view";

    /// <summary>The note that replaces a null with an enclosing object. It counts objects outward, from 0.</summary>
    public const string AncestorNote = "ancestor";

    /// <summary>The note that keeps a dictionary key that a naming policy changed.</summary>
    public const string KeyNote = "key";

    /// <summary>The note that says whether a member that a table omits is null or an empty set.</summary>
    public const string AbsentNote = "absent";
}

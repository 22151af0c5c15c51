using System.Collections;
using System.Globalization;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace ActorCluster.Serialization;

/// <summary>
/// Accounts for the stored values that <see cref="FieldLocations"/> cannot assign, because an accessor was edited and no note names their field.
/// Such a value is restored, or proves to be computed, or fails the read.
/// </summary>
sealed class EditedGetters(ObjectContract contract, CodecCatalog catalog, StoredMember[] unwritten)
{
    /// <summary>Gets the computed properties that use each field, and that may have returned it unchanged in another version.</summary>
    ILookup<StoredMember, Candidate> Candidates => field ??= FindCandidates();

    /// <summary>Handles a private field that the stored object lacks.</summary>
    public void RestoreMissing(GraphReader reader, StoredMember member, JsonElement owner, object instance)
    {
        foreach (var (property, isOwnedByField) in Candidates[member])
        {
            var stored = FieldLocations.In(contract, member, owner, property.Name);
            if (stored.Json.ValueKind == JsonValueKind.Undefined || FieldLocations.BelongsToAnother(contract, stored, member)) continue;
            if (IsComputedWithoutField(property, instance, stored.Json) || !reader.TryReadMember(member, stored, out var value)) continue;

            // The elements of a collection can only have come from the one field that its getter uses, however it sorts or filters them now.
            if (isOwnedByField && (member.Codec is CollectionCodec || Returns(property, instance, member, value, value)))
            {
                reader.Assign(member, instance, value);
                return;
            }

            if (!isOwnedByField && MayBeComputed(property, instance, member, value)) continue;
            if (!member.IsUnconditional || catalog.Purpose == Purpose.TableItem) continue; // The writer may have omitted the field.
            throw new JsonException(
                $"the data lacks the field {member.Name}, and its {property.Name} is either that field's value or a computed one. "
                + $"Add [WireAlias(\"{property.Name}\")] to the field to read it from there, or [JsonInclude] if the field is new.");
        }
    }

    /// <summary>Handles the stored values of fields that this version does not write, because a setter restores them or they seem caches.</summary>
    public void RestoreUnwritten(GraphReader reader, JsonElement owner, object instance)
    {
        foreach (var member in unwritten)
        {
            var noted = FieldLocations.PropertyNoting(owner, member.Name);
            if (noted is null && !owner.TryGetProperty(member.Utf8Name, out _)) continue;

            // Without a note, the field may be a stale leftover that an earlier release has preserved as an unknown property.
            var property = member.FallbackName;
            if (property is not null && noted != member.Name && owner.TryGetProperty(property, out _)) continue;
            if (!reader.TryReadMember(member, FieldLocations.In(contract, member, owner, noted ?? member.Name), out var value)) continue;
            if (property is not null) reader.Assign(member, instance, value);
            else if (!IsDispensable(member, instance, value)) throw NotStored(member);
        }
    }

    static JsonException NotStored(StoredMember member) => new(
        $"the data has a value for the field {member.Name}, which this version would not store because of the code of its property. "
        + "Add [JsonInclude] to the field to keep the value, or [JsonIgnore] if it is only a cache.");

    /// <summary>Returns whether this version writes the stored JSON of a property anyway, so that the JSON holds no other data.</summary>
    bool IsComputedWithoutField(StoredMember property, object instance, JsonElement stored)
    {
        using var output = JsonOutput.Rent(catalog.WriterOptions);
        output.Json.WriteStartObject();
        new GraphWriter(catalog, output.Json, new WalkFindings { IsOutputOnly = true }, null).WriteComputed(property, CloneOf(instance));
        output.Json.WriteEndObject();
        return JsonElement.Parse(output.ToArray()).TryGetProperty(property.Name, out var computed) && JsonElement.DeepEquals(computed, stored);
    }

    /// <summary>Returns whether the other members explain a stored value, as they do after a field was added to a sum or a product.</summary>
    bool MayBeComputed(StoredMember property, object instance, StoredMember member, object? value)
    {
        // A caller can send any value for a computed property, and a getter can depend on the clock.
        if (member.Codec is not CollectionCodec && (catalog.Purpose == Purpose.Message || !property.HasConstantGetter)) return true;
        var isNumber = !member.Type.IsEnum && Type.GetTypeCode(member.Type) is TypeCode.Boolean or (>= TypeCode.SByte and <= TypeCode.Decimal);
        var neutral = isNumber ? Array.ConvertAll([0, 1], n => Convert.ChangeType(n, member.Type, CultureInfo.InvariantCulture)) : [];
        return Array.Exists(neutral, operand => !operand.Equals(value) && Returns(property, instance, member, operand, value));
    }

    bool IsDispensable(StoredMember member, object instance, object? value)
    {
        if (value is null or ICollection { Count: 0 } || FieldComparer.FindDifference(value, member.Get!(instance)) is null) return true;
        var cache = Array.Find(contract.Caches, cache => cache.Field == member.Field);
        return cache is not null && FieldComparer.FindDifference(value, cache.Fill(CloneOf(instance))) is null;
    }

    /// <summary>Returns whether a property has an expected value if a field has a given one.</summary>
    static bool Returns(StoredMember property, object instance, StoredMember member, object? given, object? expected)
    {
        var clone = CloneOf(instance);
        member.Field!.SetValue(clone, given is null ? null : CloneOf(given));
        try
        {
            return FieldComparer.FindDifference(expected, property.Get!(clone)) is null;
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return false; // The getter does not accept that value of the field.
        }
    }

    static object CloneOf(object value) => new ObjectCloner(static (part, layout) => layout.IsStaticInstance(part)).Clone(value)!;

    ILookup<StoredMember, Candidate> FindCandidates()
    {
        var found =
            from property in contract.Members
            where property.Set is null && property.Field is null && property.Get is not null && property.Source is PropertyInfo
            where !Array.Exists(contract.Members, member => member.FallbackName == property.Name)
            let used = Array.FindAll(MemberDiscovery.DataFields(contract.Type), new ReachedCode(((PropertyInfo)property.Source!).GetMethod!).Uses)
            from member in contract.Members
            where member.FieldName == member.Name && used.Contains(member.Field) && FieldViews.Resembles(member.Type, property.Type)
            where !member.OmitsInitial && !member.Field!.IsDefined(typeof(JsonIncludeAttribute))
            select (member, Candidate: new Candidate(property, used.Length == 1 || FieldViews.AreNamesakes(member.Field!, property.Source!)));
        return found.ToLookup(pair => pair.member, pair => pair.Candidate);
    }

    /// <summary>A computed property, and whether it has the field's name or uses no other field.</summary>
    sealed record Candidate(StoredMember Property, bool IsOwnedByField);
}

using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace ActorCluster.Serialization;

/// <summary>Creates one object from the properties of a JSON object.</summary>
static class MemberReader
{
    public static object Read(CodecCatalog catalog, GraphReader reader, ObjectContract contract, JsonElement json, string? discriminator)
    {
        var members = contract.Members;
        var inline = default(InlineArray6<Slot>);
        Span<Slot> slots = inline;
        slots = members.Length <= slots.Length ? slots[..members.Length] : new Slot[members.Length];
        var (shared, unknown) = Distribute(contract, json, discriminator, slots);
        if (shared is not null && reader.FindShared(shared, json, contract.Type) is { } earlier) return earlier;

        reader.StartObject();
        var arguments = contract.Factory.NewArguments();
        var parameters = contract.Factory.Parameters;
        for (var position = 0; position < parameters.Length; position++)
        {
            ref var slot = ref slots[parameters[position]];
            slot.IsArgument = true;
            if (Read(reader, contract, members[parameters[position]], json, ref slot)) arguments[position] = slot.Value;
        }

        var instance = contract.Factory.Create(arguments);
        reader.Constructed(instance);
        var subscribed = contract.Subscribed.Length == 0 ? [] : ValuesOf(contract.Subscribed, instance);
        var aliased = contract.Aliases?.ValuesOf(instance);
        contract.Info?.OnDeserializing?.Invoke(instance);
        for (var i = 0; i < members.Length; i++)
        {
            ref var slot = ref slots[i];
            if (members[i].Set is null) continue;
            slot.HasValue = slot.IsArgument
                ? slot.HasValue && OverridesConstructor(catalog, members[i], slot)
                : Read(reader, contract, members[i], json, ref slot);
            var isMissing = slot.Json.ValueKind == JsonValueKind.Undefined && !members[i].MayBeLock;
            if (isMissing && members[i].IsGenerated) reader.Generated ??= contract.Describe(members[i]);
            // A generated setter of a protobuf message also selects a oneof case and sets a presence bit.
            if (slot.HasValue && !(contract.IsOpaque && Equals(members[i].Get?.Invoke(instance), slot.Value)))
                reader.Assign(members[i], instance, slot.Value);
        }

        // A custom setter may have changed other members as a side effect, for example a timestamp.
        for (var i = 0; contract.HasCustomSetters && i < members.Length; i++)
            if (slots[i].HasValue && !members[i].HasCustomSetter && members[i].Set is not null) reader.Assign(members[i], instance, slots[i].Value);

        for (var i = 0; i < members.Length; i++)
        {
            var isMissing = slots[i].Json.ValueKind == JsonValueKind.Undefined && !slots[i].HasValue;
            if (isMissing && members[i].IsHidden && !members[i].MayBeLock) contract.Edits.RestoreMissing(reader, members[i], json, instance);
            if (isMissing && unknown is not null && members[i].IsStored) reader.NoteMissing(members[i]);
        }

        contract.Edits.RestoreUnwritten(reader, json, instance);
        contract.Hash?.Refresh(instance);
        contract.Aliases?.Redirect(instance, aliased!);
        if (unknown is not null && catalog.Purpose == Purpose.Message) reader.Renamed ??= FindRenamed(contract, slots.ToArray(), unknown);
        if (unknown is not null && catalog.Purpose == Purpose.Message) reader.Dropped ??= UnreadProperties.Describe(contract, unknown);
        if (unknown is not null) Keep(reader, contract, instance, unknown);
        if (unknown is not null && unknown.Count < json.GetPropertyCount()) reader.NoteDeclared();
        contract.Info?.OnDeserialized?.Invoke(instance);
        for (var i = 0; i < subscribed.Length; i++) Subscriptions.Transfer(instance, subscribed[i], contract.Subscribed[i].Get!(instance));
        reader.EndObject(contract, instance);
        if (shared is not null) reader.AddShared(shared, json, instance);
        return instance;
    }

    static object?[] ValuesOf(StoredMember[] members, object instance) => Array.ConvertAll(members, member => member.Get!(instance));

    /// <summary>Assigns each property to its member, and returns the object's shared number and the properties that have no member.</summary>
    static (string? Shared, List<JsonProperty>? Unknown) Distribute(
        ObjectContract contract, JsonElement json, string? discriminator, Span<Slot> slots)
    {
        (string? Shared, List<JsonProperty>? Unknown) rest = default;
        var next = 0;
        foreach (var property in json.EnumerateObject())
        {
            // Properties usually arrive in the order of the members.
            if (next < slots.Length && property.NameEquals(contract.Members[next].Utf8Name))
            {
                slots[next++].Json = property.Value;
                continue;
            }

            var name = property.Name;
            var index = contract.IndexOf(name);
            var isNotes = index == ObjectContract.Unknown && name.EndsWith(Metadata.NotesSuffix, StringComparison.Ordinal);
            if (isNotes) index = contract.IndexOf(name[..^Metadata.NotesSuffix.Length]);
            if (index == ObjectContract.Unknown)
                index = contract.IndexOfExposed(isNotes ? name[..^Metadata.NotesSuffix.Length] : name, json);
            if (index >= 0 && isNotes) slots[index].Notes = property.Value;
            else if (index >= 0) (slots[index].Json, next) = (property.Value, index + 1);
            else if (name == Metadata.Shared) rest.Shared = property.Value.GetRawText();
            else if (index == ObjectContract.Unknown && name is not (Metadata.Type or Metadata.Instance) && name != discriminator)
                (rest.Unknown ??= []).Add(property);
        }

        return (rest.Shared, rest.Unknown is null ? null : FieldLocations.WithoutKnownFields(contract, rest.Unknown));
    }

    static bool Read(GraphReader reader, ObjectContract contract, StoredMember member, JsonElement owner, ref Slot slot)
    {
        var stored = FieldLocations.Find(contract, member, owner, new MemberJson(slot.Json, slot.Notes));
        (slot.Json, slot.Notes, _) = stored;
        return slot.HasValue = reader.TryReadMember(member, stored, out slot.Value);
    }

    /// <summary>
    /// Returns whether a stored value replaces what the constructor derived from it. A constructor may normalize the input of a caller, and may copy
    /// a collection to give it a comparer, but it must not transform a stored value again on every read.
    /// </summary>
    static bool OverridesConstructor(CodecCatalog catalog, StoredMember member, in Slot slot) => !member.HasCustomSetter
        && (slot.Notes.ValueKind != JsonValueKind.Undefined
            || (member.Codec is not CollectionCodec && (catalog.Purpose != Purpose.Message || member.Source is not PropertyInfo)));

    /// <summary>Describes an unknown property that has a value while a member is missing, which is what a rename looks like.</summary>
    static string? FindRenamed(ObjectContract contract, Slot[] slots, List<JsonProperty> unknown)
    {
        var extra = unknown.FindIndex(property => property.Name is not ['_', ..] && UnreadProperties.HasValue(property));
        var missing = contract.Members.Where((member, i) => member.IsAlwaysWritten && slots[i].Json.ValueKind == JsonValueKind.Undefined);
        return extra >= 0 && contract.ExtensionData is null && missing.FirstOrDefault() is { } absent
            ? $"{TypeNames.Display(contract.Type)} has no property '{GraphPath.Printable(unknown[extra].Name)}', and '{absent.Name}' is missing"
            : null;
    }

    static void Keep(GraphReader reader, ObjectContract contract, object instance, List<JsonProperty> unknown)
    {
        if (contract.ExtensionData is not { } member)
        {
            if (contract.RejectsUnknown) throw new JsonException($"the type has no member '{GraphPath.Printable(unknown[0].Name)}'.");
            unknown.ForEach(reader.KeepUnknown);
            return;
        }

        var data = member.Get!(instance);
        if (data is null)
        {
            data = member.Type == typeof(JsonObject) ? new JsonObject()
                : Activator.CreateInstance(
                    member.Type.IsInterface ? typeof(Dictionary<,>).MakeGenericType(member.Type.GetGenericArguments()) : member.Type);
            member.Set!(instance, data);
        }

        foreach (var property in unknown)
        {
            if (data is IDictionary<string, JsonElement> elements) elements[property.Name] = property.Value.Clone();
            else if (data is JsonObject nodes) nodes[property.Name] = JsonNode.Parse(property.Value.GetRawText());
            else ((IDictionary<string, object?>)data!)[property.Name] = property.Value.ValueKind == JsonValueKind.Null
                ? null
                : property.Value.Clone();
        }
    }

    struct Slot
    {
        public JsonElement Json;
        public JsonElement Notes;
        public object? Value;
        public bool HasValue;
        public bool IsArgument;
    }
}

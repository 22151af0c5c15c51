using ActorCluster.Protocol;
using Google.Protobuf.Reflection;
using Microsoft.AspNetCore.OpenApi;
using Microsoft.OpenApi;

namespace ActorCluster.Repository.Tests.Reference;

/// <summary>Builds the schemas of responses that are protobuf messages, as <see cref="ProtobufJson"/> writes them.</summary>
static class MessageSchemas
{
    /// <summary>Sets the response schema of an operation whose metadata names a message.</summary>
    public static Task TransformAsync(OpenApiOperation operation, OpenApiOperationTransformerContext context, CancellationToken ct)
    {
        if (context.Description.ActionDescriptor.EndpointMetadata.OfType<MessageDescriptor>().FirstOrDefault() is { } message
            && operation.Responses?["200"].Content?["application/json"] is { } response)
        {
            response.Schema = Of(message);
        }

        return Task.CompletedTask;
    }

    /// <param name="message">The message to describe.</param>
    /// <param name="around">The enclosing messages, which stop the recursion for a message that contains its own type.</param>
    static OpenApiSchema Of(MessageDescriptor message, params MessageDescriptor[] around)
    {
        if (around.Contains(message)) return new OpenApiSchema { Type = JsonSchemaType.Object, Description = $"A nested {message.Name}" };
        MessageDescriptor[] here = [.. around, message];
        return new OpenApiSchema
        {
            Type = JsonSchemaType.Object,
            Properties = message.Fields.InDeclarationOrder()
                .ToDictionary(field => field.JsonName, IOpenApiSchema (field) => Of(field, here), StringComparer.Ordinal),
        };
    }

    static OpenApiSchema Of(FieldDescriptor field, MessageDescriptor[] around) =>
        field.IsRepeated ? new OpenApiSchema { Type = JsonSchemaType.Array, Items = One(field, around) } : One(field, around);

    static OpenApiSchema One(FieldDescriptor field, MessageDescriptor[] around) => field.FieldType switch
    {
        FieldType.Message => Of(field.MessageType, around),
        FieldType.Enum => new OpenApiSchema { Type = JsonSchemaType.String, Enum = [.. Enum.GetNames(field.EnumType.ClrType)] },
        FieldType.Fixed64 => new OpenApiSchema { Type = JsonSchemaType.String, Description = "16 hexadecimal digits, or `-` for none" },
        FieldType.String => new OpenApiSchema { Type = JsonSchemaType.String },
        FieldType.Bool => new OpenApiSchema { Type = JsonSchemaType.Boolean },
        FieldType.Double or FieldType.Float => new OpenApiSchema { Type = JsonSchemaType.Number },
        _ => new OpenApiSchema { Type = JsonSchemaType.Integer },
    };
}

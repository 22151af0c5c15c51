using Microsoft.Extensions.Configuration;

var builder = DistributedApplication.CreateBuilder(args);
// With --ApplicationNodes N, standalone nodes store the data, and the shop runs on N application nodes.
var shop = builder.Configuration.GetValue<int?>("ApplicationNodes") is { } count
    ? builder.AddActorCluster("shop", nodes: 3).WithApplicationNodes<Projects.Shop>("shop-app", count, UseOwnPayments)
    : builder.AddActorCluster<Projects.Shop>("shop", nodes: 3, configure: UseOwnPayments);
builder.AddProject<Projects.Web>("web").WithHttpEndpoint().WithReference(shop).WaitFor(shop);
builder.Build().Run();

// Each shop node also acts as its own stub payment service.
static void UseOwnPayments(IResourceBuilder<ProjectResource> node) => node.WithEnvironment("Payments", $"{node.GetEndpoint("http")}/payments/");

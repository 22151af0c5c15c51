SwaggerUIBundle({
  dom_id: "#swagger-ui",
  url: new URL("../openapi/v1.json?relative", location.href).href,
  tryItOutEnabled: true,
  validatorUrl: null,
});

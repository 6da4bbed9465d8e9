document.body.dataset.hydrated = "true";
